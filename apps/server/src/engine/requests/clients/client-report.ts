import { clientspb, parseUserAgent } from '@conclave/protocol';
import { type StateMachine } from '../../apply/state-machine.js';
import { type Caller } from '../../auth/caller.js';
import { permissionMessage } from '../auth/auth.js';
import { type KnownClient, type SeenRefusal } from './known-client.js';

const { NONE, RIGHT, WRONG } = clientspb.StoreClient_Login;

/** What is needed to describe the clients of a member. */
export interface ReportContext {
  readonly machine: Pick<StateMachine, 'auth' | 'access'>;
  /** The name of the member. */
  readonly member: string;
  /** Converts a time on the monotonic clock to milliseconds since the Unix epoch. */
  readonly wallTimeOf: (seenAt: number) => number;
}

/** Describes a client as far as this member knows it. */
export function reportOf(client: KnownClient, context: ReportContext): clientspb.StoreClient {
  const { machine, member, wallTimeOf } = context;
  const open = [...client.connections].filter(({ isOpen }) => isOpen).map(({ login }) => login.caller);
  const callers = open.length === 0 ? [client.login.caller] : open;
  const judged = callers.map((caller) => ({ caller, login: judge(machine, caller) }));
  const logins = judged.filter(({ login }) => login === RIGHT).length;
  const shown = judged.find(({ login }) => login === WRONG) ?? judged.find(({ login }) => login === RIGHT);
  const { app = '', env = '' } = parseUserAgent(client.program);
  return clientspb.StoreClient.create({
    address: client.address,
    program: client.program,
    app,
    env,
    members: [member],
    is_connected: open.length > 0,
    last_seen: BigInt(Math.round(wallTimeOf(client.seenAt))),
    login: shown?.login ?? NONE,
    user: shown?.caller.name ?? '',
    refusal: client.refusal === undefined ? '' : refusalOf(machine, client, client.refusal),
    keys: client.keys?.permissions().map(permissionMessage) ?? [],
    connections: open.length,
    logins: open.length === 0 ? 0 : logins,
  });
}

function judge({ auth }: ReportContext['machine'], caller: Caller): clientspb.StoreClient_Login {
  if (caller.kind !== 'user') return NONE;
  return auth.isCurrent(caller) ? RIGHT : WRONG;
}

/** The refusal counts as long as the client would still be refused. */
function refusalOf(
  { access }: ReportContext['machine'],
  client: KnownClient,
  { connection, needed }: SeenRefusal,
): string {
  const login = connection.isOpen ? connection.login : client.login;
  return access.refusalOf(login.caller, needed)?.message ?? '';
}
