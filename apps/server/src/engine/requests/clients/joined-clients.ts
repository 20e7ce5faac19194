import { clientspb, parseUserAgent } from '@conclave/protocol';
import { permissionOf } from '../../apply/commands/auth.js';
import { permissionMessage } from '../auth/auth.js';
import { UsedKeys } from './used-keys.js';

type StoreClient = clientspb.StoreClient;
const { NONE, RIGHT, WRONG } = clientspb.StoreClient_Login;

/** Joins what the members say about their clients: a program is one client, whichever members it is connected to. */
export function joinClients(reports: Iterable<StoreClient>): readonly StoreClient[] {
  const byProgram = new Map<string, StoreClient[]>();
  for (const report of reports) {
    const { address, program } = report;
    const key = hasId(report) ? program : `${address} ${program}`;
    const others = byProgram.get(key);
    if (others === undefined) byProgram.set(key, [report]);
    else others.push(report);
  }
  return [...byProgram.values()].map(joined);
}

function joined(reports: readonly StoreClient[]): StoreClient {
  const [latest] = [...reports].sort((a, b) => Number(b.last_seen - a.last_seen)) as [StoreClient];
  const open = reports.filter((report) => report.is_connected);
  const current = open.length === 0 ? [latest] : open;
  const connections = Math.max(...reports.map((report) => report.connections));
  const logins = reports.reduce((sum, report) => sum + report.logins, 0);
  const { login, user } = loginOf(current, logins < connections);
  return {
    ...latest,
    members: current.flatMap(({ members }) => members).sort(),
    is_connected: open.length > 0,
    login,
    user,
    refusal: current.find(({ refusal }) => refusal !== '')?.refusal ?? '',
    keys: reports.length === 1 ? latest.keys : joinedKeys(reports),
    connections,
    logins,
  };
}

/**
 * A login over one connection covers the others of the same client. Programs without an id are covered as long as there
 * are as many logins as programs: a program has one connection to each member at least.
 *
 * @param isShort True when there are fewer logins than programs.
 */
function loginOf(current: readonly StoreClient[], isShort: boolean): Pick<StoreClient, 'login' | 'user'> {
  const right = current.find(({ login }) => login === RIGHT);
  const wrong = current.find(({ login }) => login === WRONG);
  const isOneClient = current.some(hasId);
  const shown = isOneClient ? (right ?? wrong) : (wrong ?? (isShort ? undefined : right));
  return shown ?? { login: NONE, user: '' };
}

function hasId({ program }: StoreClient): boolean {
  return parseUserAgent(program).client !== undefined;
}

function joinedKeys(reports: readonly StoreClient[]): StoreClient['keys'] {
  const used = new UsedKeys();
  for (const { keys } of reports) for (const key of keys) used.addPermission(permissionOf(key));
  return used.permissions().map(permissionMessage);
}
