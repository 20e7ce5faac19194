import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement, useState } from 'react';
import { RemoveToken } from '../../features/access/remove-token.js';
import { usageText } from '../../features/access/token-usage.js';
import { shellWord } from '../../parts/shell-commands.js';
import { TokenDialog } from '../../features/access/token-dialog.js';
import { MissingScopeNotice } from '../../features/access/missing-scope-notice.js';
import { basePath } from '../../data/base-path.js';
import { read } from '../../data/center.js';
import { installCommand } from '../../features/first-run/snippet.js';
import { Copyable } from '../../parts/copyable.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { appAdmin, useDenial, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { AppRoles } from './app-roles.js';
import { LoginText } from '../../features/home/fleet-lines.js';
import { type AppName, useAppName, useRejectedLogins } from '../../data/home-queries.js';

/** How users and services get access to an app. Only its admins see its tokens and the roles of other users. */
export function AccessTab(): ReactElement {
  const { say } = useTexts();
  const name = useAppName();
  const { data: session } = useQuery(read.session());
  const isAdmin = useDenial(appAdmin(name)) === undefined && session !== undefined;
  return (
    <div className="settings app-access">
      <Logins {...name} />
      {isAdmin && <AppTokens {...name} />}
      {isAdmin && session.needsLogin && <AppRoles {...name} />}
      <section className="panel">
        <h2>{say('homeConnect')}</h2>
        <div className="body">
          <p>{say('stepInstall')}</p>
          <Copyable text={installCommand(location.origin + basePath)} />
          <p>{say(isAdmin ? 'homeCreateUrl' : 'homeAskForUrl')}</p>
          <Copyable
            text={`conclave tokens create ${shellWord(name.app)} --env ${shellWord(name.env)} --url`}
          />
        </div>
      </section>
      <OwnRoles {...name} isAdmin={isAdmin} />
    </div>
  );
}

function Logins({ env, app }: AppName): ReactElement {
  const { say } = useTexts();
  const { data, error, isPending, refetch } = useRejectedLogins(env, app);
  return (
    <section className="panel">
      <h2>{say('loginsTitle')}</h2>
      <Failure error={error} retry={() => void refetch()} />
      {isPending && <Skeleton rows={1} />}
      {data !== undefined && (
        <div className="list">
          {data.logins.map((login) => (
            <div key={login.token}>
              <LoginText {...login} />
            </div>
          ))}
          <div className="dim">
            {say(
              data.logins.length > 0 ? 'loginsHint' : data.isRecorded ? 'loginsNone' : 'loginsNotRecorded',
            )}
          </div>
        </div>
      )}
    </section>
  );
}

function OwnRoles({ env, app, isAdmin }: AppName & { readonly isAdmin: boolean }): ReactElement | null {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  if (session === undefined) return null;
  const { user = '', grants, isAdministrator, needsLogin } = session;
  const roles = grants
    .filter((grant) => ['*', env].includes(grant.env) && ['*', app].includes(grant.app))
    .map((grant) => `${grant.role}:${grant.env}/${grant.app}/${grant.namespace}`);
  return (
    <section className="panel">
      <h2>{say('homeRoles')}</h2>
      {isAdministrator === true ? (
        <div className="body">
          <p>{say(needsLogin ? 'mayEverything' : 'storeIsOpen')}</p>
          <Link className="link" to={needsLogin ? '/-/users' : '/-/access'}>
            {say(needsLogin ? 'usersHit' : 'accessHit')}
          </Link>
        </div>
      ) : (
        <div className="body">
          {roles.map((role) => (
            <strong key={role} className="mono">
              {role}
            </strong>
          ))}
          {!isAdmin && (
            <>
              <p>{say('homeAskForRole')}</p>
              <Copyable
                text={`conclave config user grant -- ${shellWord(user)} ${shellWord(`ROLE:${env}/${app}`)}`}
              />
            </>
          )}
        </div>
      )}
    </section>
  );
}

function AppTokens({ env, app }: AppName): ReactElement {
  const { say } = useTexts();
  const isRoot = useDenial('root') === undefined;
  const { data, error, isPending, refetch } = useQuery(read.appTokens());
  const tokens = data?.filter((token) => token.env === env && token.app === app);
  const [isCreating, setIsCreating] = useState(false);
  const [revoked, setRevoked] = useState<string>();
  return (
    <section className="panel">
      <div className="head row">
        <h2 className="grow">{say('tokensTitle')}</h2>
        <WriteButton className="button" onClick={() => setIsCreating(true)}>
          {say('newToken')}
        </WriteButton>
      </div>
      <Failure error={error} retry={() => void refetch()} />
      {isPending && <Skeleton rows={1} />}
      <div className="list">
        {tokens?.length === 0 && <div className="dim">{say('tokensEmpty')}</div>}
        {tokens?.map((token) => (
          <div key={token.name} className="app-token">
            {isRoot ? (
              <Link className="grow cut mono link" to="/-/access" search={{ open: token.name }} data-line>
                {token.name}
              </Link>
            ) : (
              <span className="grow cut mono" title={token.name}>
                {token.name}
              </span>
            )}
            <span className="dim">{usageText(token, say)}</span>
            <WriteButton className="button" onClick={() => setRevoked(token.name)}>
              {say('takeAway')}
            </WriteButton>
            <MissingScopeNotice token={token} />
          </div>
        ))}
      </div>
      {isCreating && <TokenDialog of={{ env, app }} onClose={() => setIsCreating(false)} />}
      {revoked !== undefined && <RemoveToken name={revoked} onClose={() => setRevoked(undefined)} />}
    </section>
  );
}
