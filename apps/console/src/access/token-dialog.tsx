import { type KeyRight, type NewAppToken } from '@conclave/center-api';
import { useMutation } from '@tanstack/react-query';
import { basePath } from '../base-path.js';
import { center, queries } from '../center.js';
import { Ask } from '../parts/ask.js';
import { Copyable } from '../parts/copyable.js';
import { useTexts } from '../texts/texts.js';
import { shellWord } from './shell-commands.js';
import { type AppInEnv } from './program-groups.js';
import { TokenForm } from './token-form.js';

/** Makes a token for an app, and shows its secret. */
export function TokenDialog({ of, onClose }: { readonly of: AppInEnv; readonly onClose: () => void }) {
  const { say } = useTexts();
  const making = useMutation({
    mutationFn: (rights: readonly KeyRight[]) => center().createAppToken({ ...of, rights }),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['tokens'] }),
  });
  return (
    <Ask title={say('tokenTitle', { app: of.app, env: of.env })} onClose={onClose}>
      {making.data === undefined ? (
        <TokenForm of={of} making={making} onClose={onClose} />
      ) : (
        <Secret made={making.data} onClose={onClose} />
      )}
    </Ask>
  );
}

function Secret({
  made: { name, token, env, app },
  onClose,
}: {
  readonly made: NewAppToken;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const place = `envs/${encodeURIComponent(env)}/apps/${encodeURIComponent(app)}`;
  const url = `${location.origin}${basePath}/api/v1/${place}/config?namespace=NAME`;
  return (
    <>
      <p>{say('secretOnce')}</p>
      <Copyable text={`CONCLAVE_TOKEN=${shellWord(token)}`} />
      <p className="dim token-part">{say('secretUse')}</p>
      <details className="token-part">
        <summary>{say('readOverHttp')}</summary>
        <div className="token-part">
          <Copyable text={`curl -fsS -u "$CONCLAVE_TOKEN" ${shellWord(url)}`} />
        </div>
      </details>
      <details className="token-part">
        <summary>{say('otherClients')}</summary>
        <dl className="facts token-part">
          <dt>{say('loginName')}</dt>
          <dd className="mono">{name}</dd>
          <dt>{say('loginPassword')}</dt>
          <dd className="mono">{token.slice(name.length + 1)}</dd>
        </dl>
      </details>
      <button type="button" className="button token-part" onClick={onClose}>
        {say('secretTaken')}
      </button>
    </>
  );
}
