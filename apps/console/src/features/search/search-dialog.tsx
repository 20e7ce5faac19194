import './search.css';
import { useRouter } from '@tanstack/react-router';
import { type KeyboardEvent, useEffect, useState } from 'react';
import { useModal } from '../../parts/modal.js';
import { useTexts } from '../../texts/texts.js';
import { type Hit } from './hit.js';
import { HitList } from './hit-list.js';
import { wordsOf } from '../../parts/matching.js';
import { firstLimit, nextLimit } from './result-limits.js';
import { type Hits, useHits } from './use-hits.js';

/**
 * Searches everything that has a name, and opens the result. The focus stays in the field, and the arrow keys
 * select a line.
 */
export function SearchDialog({
  env,
  showKeys,
  onClose,
}: {
  readonly env: string;
  readonly showKeys: () => void;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const router = useRouter();
  const dialog = useModal();
  const [text, setText] = useState('');
  const [chosen, setChosen] = useState<string>();
  const [limit, setLimit] = useState<number>(firstLimit);
  const found = useHits(env, text, { limit, raise: () => setLimit(nextLimit(limit)) }, showKeys);
  const at = Math.max(
    0,
    found.hits.findIndex(({ id }) => id === chosen),
  );
  const open = (hit: Hit): void => {
    const { go, denial, isMore } = hit;
    if (denial !== undefined) return;
    // The line for more results disappears, so the selection moves to the result above it.
    if (isMore === true && typeof go !== 'string') setChosen(found.hits[found.hits.indexOf(hit) - 1]?.id);
    else onClose();
    if (typeof go === 'string') router.history.push(go);
    else go();
  };
  const setOpensFirst = useOpenFirst(found, open);
  const onKey = (event: KeyboardEvent): void => {
    const { hits } = found;
    const by = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    const hit = hits[(at + by + hits.length) % hits.length];
    // In Chinese input, Enter also confirms a word. That must not open a result.
    if (event.nativeEvent.isComposing || (by === 0 && event.key !== 'Enter')) return;
    event.preventDefault();
    const isReady = hit !== undefined && (found.isFirstKnown || hit.id === chosen);
    setOpensFirst(by === 0 && !isReady);
    if (by !== 0) setChosen(hit?.id);
    else if (isReady) open(hit);
  };
  return (
    <dialog
      ref={dialog}
      className="search"
      aria-label={say('searchTitle')}
      onClose={onClose}
      onClick={({ target }) => target === dialog.current && onClose()}
    >
      <input
        className="search-field"
        role="combobox"
        aria-label={say('searchField')}
        aria-expanded={found.hits.length > 0}
        aria-controls="found"
        aria-autocomplete="list"
        aria-activedescendant={found.hits.length === 0 ? undefined : `found-${at}`}
        placeholder={say('searchField')}
        autoComplete="off"
        spellCheck={false}
        autoFocus
        value={text}
        onChange={({ target }) => {
          setText(target.value);
          setChosen(undefined);
          setLimit(firstLimit);
          setOpensFirst(false);
        }}
        onKeyDown={onKey}
      />
      <HitList hits={found.hits} at={at} words={wordsOf(text)} choose={setChosen} open={open} />
      <Notes env={env} found={found} text={text} />
    </dialog>
  );
}

/** Enter can come before the results. Returns a function that requests or cancels opening the first one. */
function useOpenFirst(
  { hits: [first], isFirstKnown, isIndexing }: Hits,
  open: (hit: Hit) => void,
): (isRequested: boolean) => void {
  const [isRequested, setIsRequested] = useState(false);
  const isDue = isRequested && isFirstKnown && (first !== undefined || !isIndexing);
  useEffect(() => {
    if (!isDue) return;
    setIsRequested(false);
    if (first !== undefined) open(first);
  }, [isDue, first, open]);
  return setIsRequested;
}

/** Notes below the results that explain why some are missing. */
function Notes({
  found: { hits, missing, lacksWorkers, isIndexing, isSettled },
  env,
  text,
}: {
  readonly found: Hits;
  readonly env: string;
  readonly text: string;
}) {
  const { say } = useTexts();
  const count = hits.filter(({ isMore }) => isMore !== true).length;
  const isNothing = hits.length === 0 && isSettled && missing === undefined;
  return (
    <div role="status">
      {isNothing && <p className="search-note">{say('searchNothing', { text: text.trim(), env })}</p>}
      {missing !== undefined && (
        <p className="search-note warn">{say('searchPartly', { reason: missing })}</p>
      )}
      {lacksWorkers && <p className="search-note warn">{say('searchLacksWorkers')}</p>}
      {isIndexing && <p className="search-note">{say('searchIndexing')}</p>}
      {isSettled && hits.length > 0 && (
        <span className="hidden">
          {say(count < hits.length ? 'searchCountCut' : 'searchCount', { count })}
        </span>
      )}
    </div>
  );
}
