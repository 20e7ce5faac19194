import './competing-edits.css';
import { type DraftDocument, type EditDraft, type NamespaceState, secretPathsOf } from '@conclave/center-api';
import {
  type ConfigValue,
  type DocumentText,
  parseStored,
  sealedTextsIn,
  valueAt,
  valuesOf,
  wholeDocument,
} from '@conclave/config-model';
import { useMutation, useQuery } from '@tanstack/react-query';
import { type ReactElement, type ReactNode, useEffect, useMemo, useState } from 'react';
import { authorName, center, queries, read } from '../center.js';
import { Value } from '../instances/sourced-value.js';
import { Failure } from '../parts/failure.js';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { type OwnEdit, ownEdits } from './own-edits.js';

/** The next rows appear as these are resolved. */
const shownMax = 10;

interface Props {
  readonly state: NamespaceState;
  readonly button: (label: string, edit: EditDraft) => ReactElement;
}

/** The values that need a choice: conflicts with a newer release, and own edits that another user has overwritten. */
export function CompetingEdits({ state }: Pick<Props, 'state'>): ReactElement {
  const { mutate, isPending, error } = useMutation({
    mutationFn: (edit: EditDraft) => center().editDraft(state, edit),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['config'] }),
  });
  const button: Props['button'] = (label, edit) => (
    <WriteButton
      className="button"
      needs={{ role: 'editor', scope: state }}
      disabled={isPending}
      onClick={() => mutate(edit)}
    >
      {label}
    </WriteButton>
  );
  return (
    <>
      <Failure error={error} />
      <Conflicts state={state} button={button} />
      <Overwritten state={state} button={button} />
    </>
  );
}

function Conflicts({ state, button }: Props): ReactElement | null {
  const { say } = useTexts();
  const { draft, current } = state;
  const conflicts = draft?.problem === undefined ? draft?.conflicts : undefined;
  const drafted = useValues(conflicts && draft);
  const released = useValues(conflicts && current);
  if (conflicts === undefined || current === null) return null;
  const seenRelease = current.release;
  const isWhole = (path: string): boolean =>
    path === wholeDocument && (current.format !== 'text' || draft?.format !== 'text');
  const settingsOf = ({ format, extends: bases }: Pick<DraftDocument, 'format' | 'extends'>): string =>
    bases.length === 0
      ? format
      : say('competingSettings', { format, bases: bases.join(say('listSeparator')) });
  return (
    <Choices title={say('competingConflicts', { count: conflicts.length })} count={conflicts.length}>
      {conflicts.slice(0, shownMax).map(({ path }) => (
        <Choice
          key={path}
          state={state}
          path={path}
          {...(isWhole(path) && { name: say('competingWhole'), hint: say('competingWholeHint') })}
          sides={[
            {
              label: say('competingDraft'),
              value: isWhole(path) ? settingsOf(draft!) : drafted(path),
              action: button(say('competingKeep'), { keepDraft: [path], seenRelease }),
            },
            {
              label: say('competingRelease', { number: seenRelease }),
              value: isWhole(path) ? settingsOf(current) : released(path),
              action: button(say('competingTake'), { takeRelease: [path], seenRelease }),
            },
          ]}
        />
      ))}
    </Choices>
  );
}

function Overwritten({ state, button }: Props): ReactElement | null {
  const { say } = useTexts();
  const own = ownEdits(state, useQuery(read.session()).data?.user ?? authorName());
  const [edits, setEdits] = useState<readonly OwnEdit[]>([]);
  useEffect(() => {
    own.observe(state);
    setEdits(own.overwritten);
  }, [own, state]);
  const latest = useValues(edits.length === 0 ? null : (state.draft ?? state.current));
  if (edits.length === 0) return null;
  const accept = (path: string): void => {
    own.forget(path);
    setEdits(own.overwritten);
  };
  const names = [...new Set(edits.map(({ overwrittenBy }) => overwrittenBy))].join(say('listSeparator'));
  return (
    <Choices title={say('competingOverwritten', { names, count: edits.length })} count={edits.length}>
      {edits.slice(0, shownMax).map(({ path, value }) => (
        <Choice
          key={path}
          state={state}
          path={path}
          sides={[
            {
              label: say('competingYours'),
              value,
              action: button(
                say('competingRestore'),
                value === undefined ? { remove: [path] } : { set: { [path]: value } },
              ),
            },
            {
              label: say('competingNow'),
              value: latest(path),
              action: (
                <button type="button" className="button" onClick={() => accept(path)}>
                  {say('competingAccept')}
                </button>
              ),
            },
          ]}
        />
      ))}
    </Choices>
  );
}

/** Also reads maps, because one side of a conflict can have a map where the other has a single value. */
function useValues(text: DocumentText | null | undefined): (path: string) => ConfigValue | undefined {
  return useMemo(() => {
    if (!text || valuesOf(text) === undefined) return () => undefined;
    const { values, tree } = parseStored(text.format, text.content);
    return (path: string) => (values.has(path) ? values.get(path) : valueAt(tree, path));
  }, [text]);
}

function Choices({
  title,
  count,
  children,
}: {
  readonly title: string;
  readonly count: number;
  readonly children: ReactNode;
}): ReactElement {
  const { say } = useTexts();
  return (
    <section className="panel competing" aria-label={title}>
      <h2>
        <span role="alert">{title}</span>
      </h2>
      {children}
      {count > shownMax && <p className="body dim">{say('andMore', { count: count - shownMax })}</p>}
    </section>
  );
}

interface Side {
  readonly label: string;
  readonly value: ConfigValue | undefined;
  readonly action: ReactElement;
}

interface ChoiceProps extends Pick<Props, 'state'> {
  readonly path: string;
  /** The heading; default: the path. */
  readonly name?: string;
  readonly hint?: string;
  readonly sides: readonly Side[];
}

function Choice({ state, path, name, hint, sides }: ChoiceProps): ReactElement {
  const { say } = useTexts();
  const heading = name ?? (path || say('text'));
  // Cleartext on one side may be what the other side has encrypted.
  const isSecret = sides.some(
    ({ value }) => sealedTextsIn(value).length > 0 || secretPathsOf(state).hides(path, value),
  );
  return (
    <div className="competing-choice" role="group" aria-label={heading}>
      <div>
        <strong className={name === undefined ? 'mono' : undefined}>{heading}</strong>
        {hint !== undefined && <div className="small dim">{hint}</div>}
      </div>
      {sides.map(({ label, value, action }) => (
        <div key={label} className="row">
          <div className="grow">
            <div className="small dim">{label}</div>
            {isSecret && value !== undefined ? <Value withheld="secret" /> : <Value value={value} />}
          </div>
          {action}
        </div>
      ))}
    </div>
  );
}
