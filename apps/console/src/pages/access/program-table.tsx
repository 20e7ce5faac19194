import { Link } from '@tanstack/react-router';
import { LongTable } from '../../parts/long-table.js';
import { When } from '../../parts/when.js';
import { useTexts } from '../../texts/texts.js';
import { type AccessSearch, useAccessSearch } from './access-search.js';
import { GiveLogin } from './give-login.js';
import { LoginState } from './login-state.js';
import { productOf, type ProgramGroup } from '../../features/access/program-groups.js';

/** The title and width of each column. Columns with `isWide` are hidden while the details are open. */
const columns = [
  { title: 'program', width: undefined, isWide: false },
  { title: 'loginState', width: 208, isWide: false },
  { title: 'address', width: 128, isWide: true },
  { title: 'members', width: 128, isWide: true },
  { title: 'lastSeen', width: 128, isWide: true },
  { title: 'loginDeed', width: 152, isWide: false },
] as const;

/** Small screens have no room for these columns. The details show them. */
const narrowLeaves: ReadonlySet<string> = new Set(['members', 'lastSeen']);

export function ProgramTable({ groups }: { readonly groups: readonly ProgramGroup[] }) {
  const { say } = useTexts();
  const { search, go } = useAccessSearch();
  const isNarrow = search.open !== undefined;
  return (
    <LongTable
      isStacked
      rows={groups}
      keyOf={({ id }) => id}
      chosen={search.open}
      open={({ id }) => go({ open: id })}
      head={columns.map(({ title, width, isWide }) =>
        isWide && isNarrow ? null : (
          <th key={title} className={narrowLeaves.has(title) ? 'wide' : title} style={{ width }}>
            {title === 'loginDeed' ? <span className="hidden">{say(title)}</span> : say(title)}
          </th>
        ),
      )}
    >
      {(group) => <Cells group={group} search={search} />}
    </LongTable>
  );
}

function Cells({ group, search }: { readonly group: ProgramGroup; readonly search: AccessSearch }) {
  const { say } = useTexts();
  const { id, of, clients } = group;
  const [first] = clients;
  const addresses = [...new Set(clients.map(({ address }) => address))];
  const members = [...new Set(clients.flatMap((client) => client.members))].sort();
  const lastSeen = Math.max(...clients.map((client) => client.lastSeen));
  return (
    <>
      <td title={id}>
        <Link to="/-/access" search={{ ...search, open: id }} replace={search.open !== undefined} data-line>
          {of === undefined ? (
            <span className="mono">{first && productOf(first)}</span>
          ) : (
            <strong>{of.app}</strong>
          )}
        </Link>{' '}
        {of !== undefined && (
          <>
            {of.env} <span className="small dim">{say('programCount', { count: clients.length })}</span>
          </>
        )}
      </td>
      <td>
        <LoginState clients={clients} />
      </td>
      {search.open === undefined && (
        <>
          <td className="address" title={addresses.join(', ')}>
            {addresses.length === 1 ? (
              <span className="mono">{addresses[0]}</span>
            ) : (
              say('addressCount', { count: addresses.length })
            )}
          </td>
          <td className="wide dim" title={members.join(', ')}>
            {members.join(', ')}
          </td>
          <td className="wide dim">
            {clients.some(({ isConnected }) => isConnected) ? say('connected') : <When at={lastSeen} />}
          </td>
        </>
      )}
      <td className="deed">
        <GiveLogin group={group} />
      </td>
    </>
  );
}
