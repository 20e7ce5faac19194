import { type ActivityEntry, type AuditPage } from '@conclave/center-api';
import { vi } from 'vitest';
import { type Member } from '../../apps/center/src/platform/runtime/runtime.js';
import { openRequest } from '../../apps/center/src/platform/store/request-receipts.js';
import { type Example, type Request } from '../isolation/example.js';
import { problemOf } from './audit-rules.js';
import { FaultyWorld, type Step } from './faulty-world.js';
import { Injector } from './injector.js';

/** What the audit log shows of one request that has written to the store. */
export interface AuditCheck {
  readonly route: Example['route'];
  /** Undefined when the log has an entry that names the change. */
  readonly problem: string | undefined;
}

/** The callers who have no login yet when they send their request. */
const callers: Readonly<Partial<Record<Example['route'], string>>> = {
  'POST /sso-callback': 'person:newcomer',
  'POST /securing/administrator': 'root',
  // Without authentication, the author is the name in the request's header.
  'POST /securing': 'test',
};

/** Performs steps without faults, and reads the audit log as root after each write request. */
export class AuditRun {
  private constructor(
    readonly stage: FaultyWorld,
    private readonly injector: Injector,
  ) {}

  static async open(member: Member): Promise<AuditRun> {
    const injector = new Injector(() => openRequest() !== undefined);
    return new AuditRun(await FaultyWorld.open(member, injector, true), injector);
  }

  async check(steps: readonly Step[]): Promise<readonly AuditCheck[]> {
    const { stage, injector } = this;
    const checks: AuditCheck[] = [];
    for (const step of steps) {
      if (!('route' in step) || step.route.startsWith('GET')) {
        await stage.perform(step);
        continue;
      }
      const request = stage.requestOf(step);
      const since = stage.memory.clock.wall();
      injector.start();
      const response = await stage.perform(step);
      if (injector.stop().writes.length === 0 || response!.status >= 300) continue;
      // A dry run writes only its preflight checks.
      if ('dryRun' in request.body) continue;
      const by = callers[step.route] ?? stage.userOf(step);
      const entries = await this.entries(await this.pageOf(request), by, since);
      checks.push({ route: step.route, problem: problemOf(step.route, request, entries) });
    }
    return checks;
  }

  /** The console always filters by the environment of its page. `since` only leaves out earlier steps. */
  entries(env: string, by: string, since: number): Promise<readonly ActivityEntry[]> {
    const query = new URLSearchParams({ env, by, since: String(since) });
    const read = async (): Promise<readonly ActivityEntry[]> => {
      const page = (await this.read(`/audit?${query.toString()}`)) as AuditPage;
      if (page.isIndexing) throw new Error('the index lacks the newest entry');
      return page.entries;
    };
    return vi.waitFor(read, 30_000);
  }

  /** The environment of the request. A deleted one has no page, so an administrator looks at another. */
  private async pageOf({ url, body }: Request): Promise<string> {
    const { env, name } = body as { readonly env?: string; readonly name?: string };
    const named = /\/envs\/([^/?]+)/.exec(url)?.[1];
    const envs = ((await this.read('/envs')) as readonly { readonly name: string }[]).map(
      (each) => each.name,
    );
    const candidates = url.includes('/envs') ? [name, named] : [env];
    return candidates.find((each) => each !== undefined && envs.includes(each)) ?? this.stage.team.env;
  }

  private async read(path: string): Promise<unknown> {
    const { world } = this.stage;
    // The story replaces root, which ends its sessions.
    const request = { method: 'GET', url: `/api/v1${path}`, body: {} } as const;
    const { status, body } = await world.send(await world.newLogin('root'), request);
    if (status !== 200) throw new Error(`GET ${path} failed: ${JSON.stringify(body)}`);
    return body;
  }
}
