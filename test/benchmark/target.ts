import { readFileSync } from 'node:fs';
import { MemberProcess, type MemberKind } from '../members/member-process.js';

export type TargetName = MemberKind;

/** A member whose performance is measured. */
export class Target {
  private constructor(
    readonly name: TargetName,
    private readonly member: MemberProcess,
  ) {}

  /** @param program Another build of our own server, which then runs under this name. */
  static async create(name: TargetName, program?: string, further: readonly string[] = []): Promise<Target> {
    const flags = ['--quota-backend-bytes=8589934592', ...further];
    const member = await MemberProcess.create(program === undefined ? name : 'conclave', { flags });
    if (program !== undefined) member.program = program;
    return new Target(name, member);
  }

  get url(): string {
    return this.member.url;
  }

  get address(): string {
    return this.member.address;
  }

  get pid(): number {
    return this.member.pid;
  }

  /** Starts the process. Resolves with the milliseconds until it reported that it serves clients. */
  async start(): Promise<number> {
    const started = performance.now();
    await this.member.start();
    return performance.now() - started;
  }

  stop(): Promise<void> {
    return this.member.stop('SIGTERM');
  }

  remove(): Promise<void> {
    return this.member.remove();
  }

  /** Value of one metric without labels, or undefined. */
  async metric(name: string): Promise<number | undefined> {
    // A busy process can reuse a connection that the member has just closed as idle.
    const text = await (await fetch(`${this.url}/metrics`, { headers: { connection: 'close' } })).text();
    const line = text.split('\n').find((candidate) => candidate.startsWith(`${name} `));
    return line === undefined ? undefined : Number(line.slice(name.length + 1));
  }

  /** The memory of the process in bytes: all resident memory, and the part without a file behind it. */
  memory(): { readonly resident: number; readonly anonymous: number } {
    const status = readFileSync(`/proc/${this.pid}/status`, 'utf8');
    const kilobytes = (field: string): number =>
      Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1] ?? 0);
    return { resident: kilobytes('VmRSS') * 1024, anonymous: kilobytes('RssAnon') * 1024 };
  }
}

/** Runs with one member of each kind. `peer` is the executable of a Conclave build that replaces etcd. */
export async function withTargets<T>(
  run: (targets: Record<TargetName, Target>) => Promise<T>,
  peer?: string,
  ownFlags: readonly string[] = [],
): Promise<T> {
  const targets = {
    conclave: await Target.create('conclave', undefined, ownFlags),
    etcd: await Target.create('etcd', peer),
  };
  try {
    await targets.conclave.start();
    await targets.etcd.start();
    return await run(targets);
  } finally {
    await targets.conclave.remove();
    await targets.etcd.remove();
  }
}
