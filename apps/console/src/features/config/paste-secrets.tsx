import { plainPath } from '@conclave/config-model';
import { useTexts } from '../../texts/texts.js';
import { type PastedKey } from './paste-reading.js';

/** Lets the user choose the pasted values that are encrypted before they are stored. */
export function PasteSecrets({
  keys,
  choose,
}: {
  readonly keys: readonly PastedKey[];
  readonly choose: (paths: readonly string[]) => void;
}) {
  const { say } = useTexts();
  if (keys.length === 0) return null;
  const chosen = keys.filter(({ state }) => state === 'chosen').map(({ path }) => path);
  return (
    <div role="group" aria-label={say('pasteEncrypt')} style={{ margin: '12px 0' }}>
      <div className="small dim">{say('pasteEncryptHint')}</div>
      <div
        className="row"
        style={{ flexWrap: 'wrap', gap: '4px 20px', margin: '8px 0 12px', maxHeight: 160, overflowY: 'auto' }}
      >
        {keys.map(({ path, state }) => (
          <label key={path} className="row mono" style={{ overflowWrap: 'anywhere' }}>
            <input
              type="checkbox"
              checked={state === 'chosen' || state === 'secret'}
              disabled={state === 'secret'}
              onChange={({ target }) =>
                choose(target.checked ? [...chosen, path] : chosen.filter((each) => each !== path))
              }
            />
            {plainPath(path)}
          </label>
        ))}
      </div>
    </div>
  );
}
