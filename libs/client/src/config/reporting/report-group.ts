import { type InstanceRow } from '@conclave/config-model';
import { type CheckHandler } from '../../base/shared-report.js';
import { type ConfigSettings } from '../model/config-options.js';

/** The report of one client. Copies of the SDK share these, so later versions may only add members. */
export interface ReportPeer {
  /** What it would report alone. Undefined while it has nothing to report. */
  readonly row: InstanceRow | undefined;
  readonly instance: string;
  readonly startedAt: number;
  readonly traits: ConfigSettings['traits'];
  /** Set while it responds to checks. */
  readonly respond: CheckHandler | undefined;
  /** Resolves when the attempt to report its stop has ended. Absent before a stop. */
  readonly announcement?: Promise<void> | undefined;
  due(): void;
  write(): Promise<void>;
  /** Moves its application to the phase `stopping`. */
  stop(): void;
  close(isClean: boolean): Promise<void>;
}

interface Group {
  readonly peers: Set<ReportPeer>;
  writer?: ReportPeer | undefined;
}

const slot = Symbol.for('@conclave/client/report-groups');
const holder = globalThis as { [slot]?: Map<string, Group> };
const groups = (): Map<string, Group> => (holder[slot] ??= new Map());

/** An application has a few clients, such as one per module. This many are created per request or per task. */
const leakClientsMin = 50;
/** The instances whose leak has been reported. */
const leaking = new Set<string>();

/** A signal stops every application of the process. */
export function reportsOfProcess(): readonly ReportPeer[] {
  return [...groups().values()].flatMap(({ peers }) => [...peers]);
}

/**
 * The clients of this process that are one instance, as one of them sees them.
 *
 * Invariant: only the writer has a row in the store, and that row covers all of them.
 */
export class ReportGroup {
  private readonly key: string;
  private readonly group: Group;

  constructor(
    settings: ConfigSettings,
    private readonly own: ReportPeer,
  ) {
    const { env, app, traits, wiring } = settings;
    const instance = [wiring.connection, env, app, traits.instanceId];
    // Clients with other labels can get other gray releases.
    this.key = JSON.stringify([...instance, Object.entries(traits.labels).sort(), traits.address]);
    // `conclave run` combines its reports over a socket.
    const isAlone = wiring.connection === undefined || (wiring.link ?? wiring.members) !== undefined;
    this.group = (isAlone ? undefined : groups().get(this.key)) ?? { peers: new Set() };
    this.group.peers.add(own);
    if (isAlone) return;
    groups().set(this.key, this.group);
    warnOfLeak(`${JSON.stringify(instance).slice(0, -1)},`, settings);
  }

  get all(): readonly ReportPeer[] {
    return this.group.peers.has(this.own) ? [...this.group.peers] : [this.own];
  }

  /** The writer, unless that is this client. The first client with a row becomes the writer. */
  get otherWriter(): ReportPeer | undefined {
    if (!this.group.peers.has(this.own)) return undefined;
    const writer = this.chooseWriter();
    return writer === this.own ? undefined : writer;
  }

  get hasOtherRows(): boolean {
    return this.all.some((peer) => peer !== this.own && peer.row !== undefined);
  }

  /** Returns the writer of the remaining clients, which must report the change. */
  leave(): ReportPeer | undefined {
    const { group, own, key } = this;
    if (!group.peers.delete(own)) return undefined;
    if (group.writer === own) group.writer = undefined;
    if (group.peers.size === 0 && groups().get(key) === group) groups().delete(key);
    return this.chooseWriter();
  }

  private chooseWriter(): ReportPeer | undefined {
    return (this.group.writer ??= [...this.group.peers].find(({ row }) => row !== undefined));
  }
}

/** @param keyStart selects the groups of one instance ID, whatever their labels. */
function warnOfLeak(keyStart: string, { app, traits, warn }: ConfigSettings): void {
  if (leaking.has(keyStart)) return;
  let open = 0;
  for (const [key, { peers }] of groups()) if (key.startsWith(keyStart)) open += peers.size;
  if (open < leakClientsMin) return;
  leaking.add(keyStart);
  warn({
    code: 'too-many-clients',
    message: `this process has ${open} open clients for the instance '${traits.instanceId}' of the app '${app}', each with its own connection, watches and lease; call createClient() once and reuse the client, or call close() on each client after use`,
  });
}
