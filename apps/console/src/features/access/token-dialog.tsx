import './access.css';
import { type NewAppToken, revealKeyForUrl } from '@conclave/center-api';
import { type ReactNode } from 'react';
import { basePath } from '../../data/base-path.js';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Ask } from '../../parts/ask.js';
import { Copyable } from '../../parts/copyable.js';
import { useTexts } from '../../texts/texts.js';
import { ConnectionUrl } from './connection-url.js';
import { shellWord } from '../../parts/shell-commands.js';
import { type AppInEnv } from './program-groups.js';
import { type TokenChoices, TokenForm } from './token-form.js';

/** Makes a token for an app, and shows its secret. */
export function TokenDialog({
  of,
  onClose,
  onUrl,
}: {
  readonly of: AppInEnv;
  readonly onClose: () => void;
  /** Makes the dialog show only the connection URL, and is called when it does. */
  readonly onUrl?: () => void;
}) {
  const { say } = useTexts();
  const revealing = useWrite({
    mutationFn: () => revealKeyForUrl(center(), of),
    onSuccess: () => onUrl?.(),
  });
  const making = useWrite({
    mutationFn: (choices: TokenChoices) => center().createAppToken({ ...of, ...choices }),
    onSuccess: () => {
      if (onUrl !== undefined) revealing.mutate();
      return queries.invalidateQueries({ queryKey: ['tokens'] });
    },
  });
  const url = making.data && <ConnectionUrl made={making.data} revealing={revealing} />;
  return (
    <Ask title={say('tokenTitle', { app: of.app, env: of.env })} onClose={onClose}>
      {making.data === undefined ? (
        <TokenForm of={of} making={making} onClose={onClose} />
      ) : (
        <>
          <p>{say('secretOnce')}</p>
          {onUrl === undefined ? <Secret made={making.data}>{url}</Secret> : url}
          <button type="button" className="button token-part" onClick={onClose}>
            {say('secretTaken')}
          </button>
        </>
      )}
    </Ask>
  );
}

function Secret({
  made: { name, token, env, app },
  children,
}: {
  readonly made: NewAppToken;
  readonly children: ReactNode;
}) {
  const { say } = useTexts();
  const place = `envs/${encodeURIComponent(env)}/apps/${encodeURIComponent(app)}`;
  const url = `${location.origin}${basePath}/api/v1/${place}/config?namespace=NAME`;
  return (
    <>
      <Copyable text={`CONCLAVE_TOKEN=${shellWord(token)}`} />
      <p className="dim token-part">{say('secretUse')}</p>
      {children}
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
    </>
  );
}
