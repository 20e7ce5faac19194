import { type StoreClient } from '@conclave/center-api';
import { isMatch, wordsOf } from '../../parts/matching.js';

/** Programs that share a login: all instances of an app in one environment, or a single other program. */
export interface ProgramGroup {
  /** `shop@prod`, or the program with its address. */
  readonly id: string;
  /** The app and its environment. Undefined for other programs. */
  readonly of: AppInEnv | undefined;
  readonly clients: readonly StoreClient[];
  /** How many of them have no right login. */
  readonly withoutLogin: number;
  /** True when one with a right login was refused, because it lacks a right. */
  readonly lacksRight: boolean;
}

export interface AppInEnv {
  readonly app: string;
  readonly env: string;
}

/**
 * Groups the clients of the store. Groups in which one has no right login come first, then those in which one was
 * refused for want of a right. Apps come before other programs. The names decide the rest of the order, so that no
 * line moves while nothing changes.
 */
export function groupPrograms(clients: readonly StoreClient[]): readonly ProgramGroup[] {
  const byId = new Map<string, StoreClient[]>();
  for (const client of clients) {
    const id = idOf(client);
    const group = byId.get(id);
    if (group === undefined) byId.set(id, [client]);
    else group.push(client);
  }
  return [...byId].map(([id, group]) => groupOf(id, group)).sort(byUrgency);
}

function idOf({ app, env, program, address }: StoreClient): string {
  return app === undefined || env === undefined ? `${program} ${address}` : `${app}@${env}`;
}

function groupOf(id: string, clients: readonly StoreClient[]): ProgramGroup {
  const [{ app, env } = {}] = clients;
  return {
    id,
    of: app === undefined || env === undefined ? undefined : { app, env },
    clients: [...clients].sort((a, b) => urgencyOf(a) - urgencyOf(b) || compare(a.address, b.address)),
    withoutLogin: countWithoutLogin(clients),
    lacksRight: clients.some(({ login, refusal }) => login === 'right' && refusal !== undefined),
  };
}

/** The program without what our SDK adds about the app: `conclave-node/0.6.0`. */
export function productOf({ program }: Pick<StoreClient, 'program'>): string {
  return program.split(' (', 1)[0] ?? program;
}

/** The number of programs that are shut out when authentication is enabled. */
export function countWithoutLogin(clients: readonly StoreClient[]): number {
  return clients.filter(({ login }) => login !== 'right').length;
}

function urgencyOf({ login, refusal }: StoreClient): number {
  if (login === 'right') return refusal === undefined ? 3 : 2;
  return login === 'wrong' ? 0 : 1;
}

function byUrgency(a: ProgramGroup, b: ProgramGroup): number {
  const urgency = ({ clients: [first] }: ProgramGroup): number =>
    first === undefined ? 3 : urgencyOf(first);
  const isOther = ({ of }: ProgramGroup): number => Number(of === undefined);
  const nameOf = ({ id, of }: ProgramGroup): string => (of === undefined ? id : `${of.app} ${of.env}`);
  return urgency(a) - urgency(b) || isOther(a) - isOther(b) || compare(nameOf(a), nameOf(b));
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** True when one client of the group has every word of the filter in its name, program, address or user. */
export function isProgramFound({ clients }: ProgramGroup, filter: string): boolean {
  const words = wordsOf(filter);
  return clients.some(({ app = '', env = '', program, address, user = '' }) =>
    isMatch([app, env, program, address, user].join(' '), words),
  );
}
