import { parseRef, refText } from '@conclave/config-model';
import { useTexts } from '../../texts/texts.js';

/** The extended namespaces in order. Later ones take precedence over earlier ones. */
export function ExtendsList({
  chosen,
  there,
  choose,
}: {
  readonly chosen: readonly string[];
  readonly there: readonly string[];
  readonly choose: (refs: readonly string[]) => void;
}) {
  const { say } = useTexts();
  const free = there.filter((ref) => !chosen.includes(ref));
  const up = (at: number): void =>
    choose(
      chosen.map(
        (ref, place) => (place === at - 1 ? chosen[at] : place === at ? chosen[at - 1] : ref) ?? ref,
      ),
    );
  return (
    <>
      <ol className="list">
        {chosen.map((ref, at) => (
          <li key={ref}>
            <span className="grow mono">{refText(parseRef(ref))}</span>
            {at > 0 && (
              <button
                type="button"
                className="button quiet"
                aria-label={say('moveUp', { name: refText(parseRef(ref)) })}
                onClick={() => up(at)}
              >
                ↑
              </button>
            )}
            <button
              type="button"
              className="button quiet"
              aria-label={say('leaveOut', { key: refText(parseRef(ref)) })}
              onClick={() => choose(chosen.filter((each) => each !== ref))}
            >
              ×
            </button>
          </li>
        ))}
      </ol>
      {free.length === 0 ? (
        <p className="small faint">{say('nothingToExtend')}</p>
      ) : (
        <select
          className="field"
          aria-label={say('extendAnother')}
          value=""
          onChange={({ target }) => choose([...chosen, target.value])}
        >
          <option value="">{say('extendAnother')}</option>
          {free.map((ref) => (
            <option key={ref} value={ref}>
              {refText(parseRef(ref))}
            </option>
          ))}
        </select>
      )}
    </>
  );
}
