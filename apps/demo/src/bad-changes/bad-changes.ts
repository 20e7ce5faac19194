import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { CenterClient } from '@conclave/client/admin';
import { executable } from '../stage/member.js';
import { Troupe } from '../stage/troupe.js';
import { payDuring, Provider } from './payments.js';

const pods = ['pod-1', 'pod-2', 'pod-3'];
const billing = { env: 'dev', app: 'shop', namespace: 'billing' };
const patienceMs = 60_000;

/** Tries four bad changes with the CLI, and prints what the instances themselves reported. */
export class BadChanges {
  private readonly center: CenterClient;
  private readonly troupe: Troupe;
  private readonly provider = new Provider();
  private readonly urls: string[] = [];
  /** Every configuration that each instance has run, oldest first. */
  private readonly applied = new Map(pods.map((pod) => [pod, [] as Readonly<Record<string, string>>[]]));

  constructor(private readonly url: string) {
    this.center = new CenterClient({ url, author: { kind: 'program', name: 'demo' } });
    this.troupe = new Troupe(url, new URL('./billing-service.js', import.meta.url), (pod, report) => {
      if (report.kind === 'config') this.applied.get(pod)?.push(report.values);
      if (report.kind === 'ready' && report.url !== undefined) this.urls.push(report.url);
    });
  }

  async play(): Promise<void> {
    try {
      await this.prepare();
      await this.wrongType();
      await this.typo();
      await this.brokenHealth();
      await this.failedRequests();
    } finally {
      await this.troupe.stop();
      this.provider.stop();
    }
  }

  private async prepare(): Promise<void> {
    const { center } = this;
    await center.createApp({ name: billing.app });
    await center.createNamespace(billing.app, { name: billing.namespace });
    await this.provider.start();
    const set = { 'retry.max': 3, timeout: 500, 'provider.url': this.provider.url('v2') };
    await center.editDraft(billing, { set });
    await center.release({
      env: billing.env,
      documents: [{ app: billing.app, namespace: billing.namespace }],
    });
    await Promise.all(pods.map((pod) => this.troupe.start(pod)));
    await until(async () => (await center.progress(billing)).applied === pods.length);
    await until(() => this.urls.length === pods.length);
  }

  private async wrongType(): Promise<void> {
    print('\n1. A wrong type');
    await this.config('set shop/billing retry.max=seven');
    await this.config('release shop/billing');
    print(`=> It reached ${this.reached('retry.max', '3')} of ${pods.length} instances.`);
    await this.discardDraft();
  }

  private async typo(): Promise<void> {
    print('\n2. A typo');
    await this.config('set shop/billing retry.mx=5');
    await this.discardDraft();
  }

  private async brokenHealth(): Promise<void> {
    print('\n3. A valid value that breaks the health check');
    await this.config('set shop/billing timeout=1');
    await this.config('release shop/billing --rollout 1,100% --bake 30s --wait');
    await this.untilAllRun('timeout', '500');
    print(
      `=> It reached ${this.reached('timeout', '500')} of ${pods.length} instances, and all run the good value again.`,
    );
    await this.discardDraft();
  }

  private async failedRequests(): Promise<void> {
    print('\n4. A valid URL that passes the health check and fails requests');
    const good = this.provider.url('v2');
    const failing = await payDuring(this.urls, async () => {
      await this.config(`set shop/billing provider.url=${this.provider.url('v1')}`);
      await this.config('release shop/billing --rollout 1,100% --bake 30s --wait');
      await this.untilAllRun('provider.url', good);
    });
    const reached = this.reached('provider.url', good);
    print(`=> It reached ${reached} of ${pods.length} instances, and payments failed on ${failing}.\n`);
    await this.discardDraft();
  }

  private untilAllRun(path: string, value: string): Promise<void> {
    return until(() => [...this.applied.values()].every((all) => all.at(-1)?.[path] === value));
  }

  /** The number of instances that ever ran anything but the good value. */
  private reached(path: string, good: string): number {
    return [...this.applied.values()].filter((all) => all.some((values) => values[path] !== good)).length;
  }

  private async discardDraft(): Promise<void> {
    const { draft } = await this.center.namespace(billing);
    if (draft !== null) await this.center.discardDraft(billing, draft.revision);
  }

  private async config(command: string): Promise<void> {
    print(`$ conclave config ${command}`);
    const words = [
      executable(),
      'config',
      ...command.split(' '),
      `--center=${this.url}`,
      `--env=${billing.env}`,
    ];
    await once(spawn(process.execPath, words, { stdio: ['ignore', 'inherit', 'inherit'] }), 'exit');
  }
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + patienceMs;
  while (!(await isDone())) {
    if (performance.now() > deadline)
      throw new Error('the instances did not reach the expected state in a minute');
    await pause(100);
  }
}
