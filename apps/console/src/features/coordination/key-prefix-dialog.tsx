import { useQuery } from '@tanstack/react-query';
import { type FormEvent, type ReactElement, useState } from 'react';
import { center, queries } from '../../data/center.js';
import { refreshed, settingsIntervalMs } from '../../data/freshness.js';
import { useWrite } from '../../data/use-write.js';
import { Ask } from '../../parts/ask.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

/** Edits the key prefixes under which the center looks for global names. */
export function KeyPrefixDialog({ onClose }: { readonly onClose: () => void }): ReactElement {
  const { say } = useTexts();
  const [typed, setTyped] = useState('');
  const queryKey = ['coordination', 'key-prefixes'];
  const prefixes = useQuery({
    queryKey,
    queryFn: () => center().coordination.keyPrefixes(),
    ...refreshed({ intervalMs: settingsIntervalMs }),
    gcTime: 0,
  });
  const change = useWrite({
    mutationFn: ([method, prefix]: readonly ['addKeyPrefix' | 'removeKeyPrefix', string]) =>
      center().coordination[method](prefix),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['coordination'] }),
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    change.mutate(['addKeyPrefix', typed], { onSuccess: () => setTyped('') });
  };
  const { configured = [], suggested = [] } = prefixes.data ?? {};
  return (
    <Ask title={say('keyPrefixes')} onClose={onClose}>
      <p>{say('keyPrefixesText')}</p>
      <form className="names-form" onSubmit={submit}>
        {prefixes.isSuccess && configured.length === 0 && <p className="dim">{say('keyPrefixesNone')}</p>}
        {[...configured, ...suggested].map((prefix, at) => {
          const isListed = at < configured.length;
          return (
            <div key={prefix} className="row">
              <span className="mono grow">{prefix}</span>
              {!isListed && <span className="small dim">{say('keyPrefixReported')}</span>}
              <WriteButton
                className="button"
                onClick={() => change.mutate([isListed ? 'removeKeyPrefix' : 'addKeyPrefix', prefix])}
              >
                {say(isListed ? 'keyPrefixRemove' : 'add')}
              </WriteButton>
            </div>
          );
        })}
        <Failure error={change.error ?? prefixes.error} />
        <div className="row">
          <input
            className="field mono grow"
            aria-label={say('keyPrefix')}
            placeholder="shop/"
            spellCheck={false}
            value={typed}
            onChange={({ target }) => setTyped(target.value)}
          />
          <WriteButton type="submit" className="button" disabled={typed === '' || change.isPending}>
            {say('add')}
          </WriteButton>
          <button type="button" className="button" onClick={onClose}>
            {say('close')}
          </button>
        </div>
      </form>
    </Ask>
  );
}
