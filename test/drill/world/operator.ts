import { CenterClient, CenterError, type Instance, type Rollout, type Verdict } from '@conclave/center-api';
import { execFile } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type MemberProcess } from '../../members/member-process.js';
import { password } from '../../production/team.js';
import { until } from '../../production/until.js';
import { type RolloutVariable } from '../app/variables.js';
import { type Settings } from '../history.js';

export interface CliResult {
  readonly status: number | string;
  readonly stdout: string;
  readonly output: string;
}

export interface ReleaseOptions {
  readonly isCancelled: boolean;
  readonly timeoutSeconds?: number;
  readonly bakeSeconds?: number;
}

const namespace = { env: 'dev', app: 'shop', namespace: 'env' } as const;
const author = { kind: 'program', name: 'drill' } as const;
/** It only detects hangs. */
const releaseTimeoutSeconds = 300;
/** Enough for a release that fails a handler or a start, or crashes a process at once. */
const shortBakeSeconds = 3;
/** Wrong and harmless values get the same plan. */
const rolloutPlan = '--rollout 1,100% --bake 10s';
const attachHint = /run: conclave (config verdict .*)\n/;

/** Administers the application's configuration. Everything that is checked goes through the packed CLI. */
export class Operator {
  private readonly center: CenterClient;
  private readonly closed = new AbortController();

  constructor(
    private readonly member: MemberProcess,
    private readonly folder: string,
  ) {
    this.center = new CenterClient({ url: member.url, author, user: { name: 'root', password } });
  }

  /** Enables authentication, follows the adoption guide, and returns the application's `CONCLAVE_URL`. */
  async adopt(variables: Readonly<Record<string, string>>): Promise<string> {
    const anonymous = new CenterClient({ url: this.member.url, author });
    await until('the config center', async () => (await ifAvailable(anonymous.envs())) !== undefined);
    await anonymous.createAdministrator({ password });
    await this.center.enableAuthentication();
    const entries = Object.entries(variables);
    writeFileSync(join(this.folder, '.env.example'), entries.map(([name]) => `${name}=\n`).join(''));
    writeFileSync(join(this.folder, '.env'), entries.map(([name, value]) => `${name}=${value}\n`).join(''));
    await this.succeed('config import .env --app shop --create --secret DB_PASSWORD JWT_SECRET');
    rmSync(join(this.folder, '.env'));
    await this.succeed('config release shop/env --bake 1s');
    return this.succeed('tokens create shop --url');
  }

  /** After a cancellation, the result is that of the command that the CLI has suggested. */
  async release(
    values: Readonly<Record<string, string>>,
    { isCancelled, timeoutSeconds = releaseTimeoutSeconds, bakeSeconds = shortBakeSeconds }: ReleaseOptions,
  ): Promise<CliResult> {
    await this.center.editDraft(namespace, { set: values });
    const result = await this.cli(
      `config release shop/env --wait 100% --rollback-on-failure --timeout ${timeoutSeconds}s --bake ${bakeSeconds}s`,
      isCancelled ? attachHint : undefined,
    );
    const attach = attachHint.exec(result.output)?.[1];
    return isCancelled && attach !== undefined ? this.cli(attach) : result;
  }

  /** That of the current release, or of the one that it has rolled back automatically. */
  async verdict(): Promise<Verdict> {
    const verdict = await this.center.verdict(namespace);
    if (verdict === undefined) throw new Error('the release has no verdict');
    return verdict;
  }

  /** Returns the rollout's ID. */
  async startRollout(key: RolloutVariable, value: string): Promise<string> {
    const { center } = this;
    await center.editDraft(namespace, { set: { [key]: value } });
    await this.succeed(`config release shop/env ${rolloutPlan}`);
    return (await center.rollouts.list(namespace.env))[0].id;
  }

  /** Waits until the rollout is promoted, aborted or paused. */
  async rolloutResult(id: string): Promise<Rollout> {
    let rollout: Rollout | undefined;
    await until('the rollout to end or pause', async () => {
      // Frequent reads would take CPU from the pods whose latency is compared.
      await delay(400);
      rollout = await ifAvailable(this.center.rollouts.get({ env: namespace.env, id }));
      return rollout !== undefined && rollout.state !== 'running';
    });
    return rollout!;
  }

  /** Aborts a paused rollout, and discards the change once it is back in the draft. */
  async withdrawRollout(rollout: Rollout): Promise<void> {
    const { center } = this;
    if (rollout.state === 'paused') await center.rollouts.abort(rollout);
    await until('the change to return to the draft', async () => {
      const { draft } = await center.namespace(namespace);
      if (draft !== null) await center.discardDraft(namespace, draft.revision);
      return draft !== null;
    });
  }

  async rollBack(): Promise<void> {
    await this.succeed('config rollback shop/env');
  }

  current(key: keyof Settings | RolloutVariable): Promise<string> {
    return this.succeed(`config get shop/env ${key}`);
  }

  async instances(): Promise<readonly Instance[]> {
    return (await ifAvailable(this.center.instances(namespace.env, namespace.app))) ?? [];
  }

  /** Stops the commands that still run. */
  close(): void {
    this.closed.abort();
  }

  private async succeed(line: string): Promise<string> {
    const { status, stdout, output } = await this.cli(line);
    if (status !== 0) throw new Error(`conclave ${line} exited with ${status}:\n${output}`);
    return stdout.trim();
  }

  private cli(line: string, killAt?: RegExp): Promise<CliResult> {
    const { address, url, program } = this.member;
    const env = {
      HOME: this.folder,
      CONCLAVE_ENDPOINTS: address,
      CONCLAVE_CENTER_URL: url,
      CONCLAVE_USER: `root:${password}`,
    };
    const options = {
      cwd: this.folder,
      env,
      signal: this.closed.signal,
      timeout: 2_000 * releaseTimeoutSeconds,
    };
    return new Promise((resolve) => {
      const child = execFile(
        process.execPath,
        [program, ...line.split(' ')],
        options,
        (error, stdout, stderr) =>
          resolve({
            status: error === null ? 0 : (error.code ?? String(error.signal)),
            stdout,
            output: stderr + stdout,
          }),
      );
      let printed = '';
      child.stderr?.on('data', (chunk: string) => {
        printed += chunk;
        if (killAt?.test(printed) === true) child.kill('SIGKILL');
      });
    });
  }
}

async function ifAvailable<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof CenterError && error.code === 'unavailable') return undefined;
    throw error;
  }
}
