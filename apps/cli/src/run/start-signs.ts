import { type HttpPorts, type InstanceChannel, isReady } from '@conclave/client/internal';

/** The processes of the command that report to the wrapper. */
export type ReportingProcesses = Pick<InstanceChannel, 'all' | 'ports'>;

/**
 * What the command shows of its start. `unmarked`: an SDK has reported that its application is starting. `silent`: the
 * command has not yet done what it did when it was last up. `unknown`: only time can show that it has started.
 */
export type StartProgress = 'up' | 'unmarked' | 'silent' | 'unknown';

/** Says that the command must listen again, or have an SDK that reports the end of its start. */
export interface Expectation {
  /** They do not count, because a server for metrics or probes often listens long before the application is up. */
  readonly sidePorts: readonly string[];
}

/** Reads the progress of a start from the SDKs in the command, and remembers what they showed before its restart. */
export class StartSigns {
  private remembered: Expectation | undefined;
  /** Holds only for the first start, because another instance's command can have another role. */
  private adopted: Expectation | undefined;

  /** @param hasHealthCheck `--health` replaces every expectation. */
  constructor(
    private readonly processes: ReportingProcesses | undefined,
    private readonly hasHealthCheck: boolean,
  ) {}

  get progress(): StartProgress {
    const { marks } = this;
    if (marks.length > 0) return marks.every(Boolean) ? 'up' : 'unmarked';
    const expectation = this.remembered ?? this.adopted;
    // Listening does not end the wait, because many applications listen first, and crash when their database fails.
    return expectation === undefined || this.listens(expectation) ? 'unknown' : 'silent';
  }

  get isStarting(): boolean {
    return this.progress === 'unmarked' || this.progress === 'silent';
  }

  /** True when the command has shown the end of its start in any way. */
  get hasStarted(): boolean {
    return this.progress === 'up' || (!this.isStarting && this.ports.some((each) => usesOf(each).length > 0));
  }

  /** What the next start must show. */
  get expectation(): Expectation | undefined {
    if (this.hasHealthCheck || this.isStarting) return this.remembered;
    const ports = this.ports.flatMap(usesOf);
    const mainUse = ['clients', 'probes'].find((use) => ports.some(([, each]) => each === use));
    // A command that has not served a client since its restart says less than its predecessor.
    if (mainUse !== 'clients' && this.remembered !== undefined) return this.remembered;
    if (mainUse === undefined && this.progress !== 'up') return undefined;
    const mainPorts = new Set(ports.filter(([, use]) => use === mainUse).map(([port]) => port));
    return { sidePorts: [...new Set(ports.map(([port]) => port)).difference(mainPorts)] };
  }

  /** Call it before the command is stopped for a restart. */
  remember(): void {
    this.remembered = this.expectation;
    this.adopted = undefined;
  }

  /** Makes a first start show what the instance that it may replace was waiting for. */
  adopt(expectation: Expectation | undefined): void {
    if (this.processes !== undefined && !this.hasHealthCheck) this.adopted = expectation;
  }

  /** For each SDK that reports the end of its application's start, whether it has done so. */
  private get marks(): readonly boolean[] {
    return this.processes?.all.filter(({ assumesUp }) => assumesUp !== true).map(isReady) ?? [];
  }

  private get ports(): ReportingProcesses['ports'] {
    return this.processes?.ports ?? [];
  }

  /** A server whose SDK reports no ports may listen on any. */
  private listens({ sidePorts }: Expectation): boolean {
    return this.ports.some(
      (ports) => ports === undefined || Object.keys(ports).some((port) => !sidePorts.includes(port)),
    );
  }
}

function usesOf(ports: HttpPorts | undefined): readonly (readonly [port: string, use: string])[] {
  return Object.entries(ports ?? {});
}
