import { type Connections } from '../module/connections.js';
import { declareName } from '../module/named-scopes.js';
import { clockOf } from '../module/started-client.js';
import { defaultConnection } from '../module/tokens.js';
import { type ApplicationWork } from '../shutdown/application-work.js';
import { drainOf } from '../shutdown/shutdown-times.js';
import { LeaderRole } from './leader-role.js';

/**
 * The elections that an application takes part in. Each one has a single participation, however many
 * decorators and guards name it.
 */
export class LeaderRoles {
  private readonly roles = new Map<string, LeaderRole>();
  private readonly joined = new Set<LeaderRole>();
  private phase: 'starting' | 'running' | 'over' = 'starting';
  private isWithdrawn = false;

  constructor(
    private readonly connections: Connections,
    private readonly work: ApplicationWork,
  ) {}

  all(): readonly LeaderRole[] {
    return [...this.roles.values()];
  }

  /**
   * The elections of a connection in which this process still acts as the leader although its deadline has
   * passed.
   */
  overdue(connection: string): readonly string[] {
    const roles = [...this.roles].filter(([key]) => (JSON.parse(key) as string[])[0] === connection);
    return roles.filter(([, role]) => role.isOverdue).map(([, role]) => role.election);
  }

  /**
   * Takes part in an election from the start of the application on, or at once if it runs already. @throws
   * InvalidArgumentError for an unknown connection.
   */
  join(election: string, connection: string = defaultConnection): LeaderRole {
    const role = this.declare(election, connection);
    if (this.phase === 'running' && !this.joined.has(role)) role.begin();
    this.joined.add(role);
    return role;
  }

  /** Returns the role without joining its election. @throws InvalidArgumentError for an unknown connection. */
  declare(election: string, connection: string = defaultConnection): LeaderRole {
    const key = JSON.stringify([connection, election]);
    const known = this.roles.get(key);
    if (known !== undefined) return known;
    const client = this.connections.client(connection);
    const options = this.connections.options(connection);
    const logs = options.telemetry?.logger === undefined;
    const surroundings = { clock: clockOf(options), drain: drainOf(options), work: this.work, logs };
    const scoping = declareName(this.connections, connection, 'elections', election);
    const role = new LeaderRole(client, election, { ...options.elections, scoping }, surroundings);
    this.roles.set(key, role);
    if (options.background === false || this.isWithdrawn) role.withdraw();
    if (this.phase === 'over') role.drain();
    return role;
  }

  start(): void {
    if (this.phase !== 'starting') return;
    this.phase = 'running';
    for (const role of this.joined) role.begin();
  }

  withdraw(): void {
    this.isWithdrawn = true;
    for (const role of this.roles.values()) role.withdraw();
  }

  drain(): void {
    this.phase = 'over';
    for (const role of this.roles.values()) role.drain();
  }

  async end(): Promise<void> {
    this.drain();
    await Promise.all(this.all().map((role) => role.end()));
  }
}
