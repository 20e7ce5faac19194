import { type AppToken } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { read } from '../../data/center.js';
import { usageText } from '../../features/access/token-usage.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { LongTable } from '../../parts/long-table.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { useAccessSearch } from './access-search.js';

/** Lists the tokens of all apps. */
export function Tokens({
  isOptional = false,
}: {
  /** True: nothing is shown while there is no token. */ readonly isOptional?: boolean;
}) {
  const { say } = useTexts();
  const tokens = useQuery(read.appTokens());
  const { data = [] } = tokens;
  // The last answer stays when the center is away.
  const isKnown = tokens.data !== undefined;
  if (isOptional && data.length === 0 && (isKnown || tokens.error === null)) return null;
  return (
    <section aria-label={say('tokensTitle')}>
      <h2>{say('tokensTitle')}</h2>
      <p className="dim">{say('tokensText')}</p>
      <div className="step-body">
        {!isKnown && <Failure error={tokens.error} retry={() => void tokens.refetch()} />}
        {tokens.isPending && <Skeleton rows={2} />}
        {isKnown && data.length === 0 && <div className="sheet empty">{say('tokensEmpty')}</div>}
        {data.length > 0 && <TokenTable tokens={data} />}
      </div>
    </section>
  );
}

function TokenTable({ tokens }: { readonly tokens: readonly AppToken[] }) {
  const { say } = useTexts();
  const { search, go } = useAccessSearch();
  const isNarrow = search.open !== undefined;
  return (
    <LongTable
      isStacked
      rows={tokens}
      keyOf={({ name }) => name}
      chosen={search.open}
      open={({ name }) => go({ open: name })}
      head={
        <>
          <th>{say('token')}</th>
          <th style={{ width: 128 }}>{say('usedBy')}</th>
          {!isNarrow && (
            <th className="wide" style={{ width: 128 }}>
              {say('tokenRights')}
            </th>
          )}
          <th style={{ width: 264 }}>
            <span className="hidden">{say('loginDeed')}</span>
          </th>
        </>
      }
    >
      {(token) => <Cells token={token} isNarrow={isNarrow} />}
    </LongTable>
  );
}

function Cells({ token, isNarrow }: { readonly token: AppToken; readonly isNarrow: boolean }) {
  const { say } = useTexts();
  const { search, go } = useAccessSearch();
  const { name, app, env, clients, rights } = token;
  return (
    <>
      <td title={name}>
        <Link to="/-/access" search={{ ...search, open: name }} replace={isNarrow} data-line>
          <strong>{app}</strong>
        </Link>{' '}
        {env} <span className="mono dim">{name.slice(name.lastIndexOf('/') + 1)}</span>{' '}
        {token.needsUpgrade === true && <span className="chip warn">{say('tokenLacksScope')}</span>}
      </td>
      <td className={clients === 0 ? 'dim' : ''}>{usageText(token, say)}</td>
      {!isNarrow && <td className="wide dim">{say('rightCount', { count: rights.length })}</td>}
      <td className="deed" onClick={(event) => event.stopPropagation()}>
        <WriteButton className="button small-button" onClick={() => go({ token: `${app}@${env}` })}>
          {say('giveAnother')}
        </WriteButton>{' '}
        <WriteButton className="button small-button" onClick={() => go({ remove: name })}>
          {say('takeAway')}
        </WriteButton>
      </td>
    </>
  );
}
