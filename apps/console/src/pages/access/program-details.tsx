import { type StoreClient } from '@conclave/center-api';
import { When } from '../../parts/when.js';
import { useCutList } from '../../parts/cut-list.js';
import { useTexts } from '../../texts/texts.js';
import { LoginState } from './login-state.js';
import { productOf, type ProgramGroup } from '../../features/access/program-groups.js';

/** The maximum number of programs in the panel. Those that lack something come first. */
const shownMax = 100;

/** Shows every program of a group, with the reason why the store refused it. */
export function ProgramDetails({ group }: { readonly group: ProgramGroup }) {
  const { shown, more } = useCutList(group.clients, shownMax);
  return (
    <>
      {shown.map((client) => (
        <Line key={`${client.address} ${client.program}`} client={client} />
      ))}
      {more && <div className="empty">{more}</div>}
    </>
  );
}

function Line({ client }: { readonly client: StoreClient }) {
  const { say } = useTexts();
  const { address, members, isConnected, lastSeen, login, user = '', refusal } = client;
  // Without a right login that is the reason.
  const lacks = login === 'right' ? refusal : undefined;
  return (
    <div className="body part">
      <div className="row">
        <span className="mono grow cut">{address}</span>
        <LoginState clients={[client]} />
      </div>
      <div className="small dim">
        {productOf(client)} · {members.join(', ')} · {isConnected ? say('connected') : <When at={lastSeen} />}
      </div>
      {lacks !== undefined && (
        <p className="refusal">
          <span className="mono">{user}</span>: {lacks}
        </p>
      )}
    </div>
  );
}
