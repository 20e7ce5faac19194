import { type MouseEvent, useEffect, useRef } from 'react';
import { useTexts } from '../../texts/texts.js';
import { type Group, groups, type Hit } from './hit.js';
import { Marked } from './marked.js';

const valueGroups: ReadonlySet<Group> = new Set(['value', 'inherited', 'draft']);

interface Choice {
  readonly words: readonly string[];
  readonly choose: (id: string) => void;
  readonly open: (hit: Hit) => void;
}

/** The results below the search field, in groups. */
export function HitList({
  hits,
  at,
  ...choice
}: Choice & { readonly hits: readonly Hit[]; readonly at: number }) {
  const { say } = useTexts();
  const chosen = useRef<HTMLElement>(null);
  const id = hits[at]?.id;
  useEffect(() => {
    chosen.current?.scrollIntoView({ block: 'nearest' });
  }, [id]);
  return (
    <div id="found" role="listbox" aria-label={say('searchTitle')} className="found">
      {groups.map((group) => {
        const here = hits.filter((hit) => hit.group === group);
        return here.length === 0 ? null : (
          <div key={group} role="group" aria-label={say(`group_${group}`)}>
            <div className="found-group" aria-hidden="true">
              {say(`group_${group}`)}
            </div>
            {here.map((hit) => {
              const index = hits.indexOf(hit);
              return (
                <Line
                  key={hit.id}
                  hit={hit}
                  index={index}
                  line={index === at ? chosen : undefined}
                  {...choice}
                />
              );
            })}
          </div>
        );
      })}
    </div>
  );
}

function Line({
  hit,
  index,
  line,
  words,
  choose,
  open,
}: Choice & {
  readonly hit: Hit;
  readonly index: number;
  /** The reference to the selected line; undefined for all others. */
  readonly line: React.RefObject<HTMLElement | null> | undefined;
}) {
  const { title, place, denial, text = denial ?? '', group, go, isMore } = hit;
  const isValue = valueGroups.has(group) && isMore !== true;
  const onClick = (event: MouseEvent): void => {
    // With these keys the browser opens the link in another tab.
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    open(hit);
  };
  return (
    <a
      ref={line as React.RefObject<HTMLAnchorElement | null> | undefined}
      id={`found-${index}`}
      role="option"
      aria-selected={line !== undefined}
      aria-disabled={denial === undefined ? undefined : true}
      href={typeof go === 'string' && denial === undefined ? go : undefined}
      tabIndex={-1}
      onPointerMove={() => choose(hit.id)}
      // The focus stays in the field.
      onMouseDown={(event) => event.preventDefault()}
      onClick={onClick}
    >
      <span className={`cut found-title ${isValue ? 'mono' : ''} ${isMore ? 'link' : ''}`}>
        {isMore ? title : <Marked text={title} words={words} />}
      </span>
      {text !== '' && (
        <span className={isValue ? 'mono cut dim grow' : 'cut dim grow'}>
          <Marked text={text} words={words} />
        </span>
      )}
      {place !== undefined && (
        <span className="small dim found-place cut">
          <Marked text={place} words={words} />
        </span>
      )}
    </a>
  );
}
