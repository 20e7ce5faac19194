import { mkdirSync, mkdtempSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CenterClient, type NamespaceName } from '@conclave/center-api';
import { type ConclaveClient, createClient } from '@conclave/client';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { type BuiltCheckout } from '../built-checkout.js';
import { centerPid, cpuMs } from '../cpu-time.js';
import { type DocumentOrder, generateDocument, type GeneratedDocument } from './generated-document.js';

export const envs = ['dev', 'staging', 'prod'] as const;
/** The environment in which everything is measured. */
export const [env] = envs;

/** A member is quiet when it has used less than this share of a core in such a period. */
const quiet = { share: 0.05, periodMs: 40, periodsMax: 100 };

export interface SiteOptions {
  readonly build: BuiltCheckout;
  readonly seed: number;
  /** 1 is the usual size. */
  readonly scale: number;
  /** The Node.js executable of applications. */
  readonly node: string;
}

/** A released namespace, with the document that it began with. */
export interface Subject extends GeneratedDocument {
  readonly id: NamespaceName;
}

/** One member of a build, at which features are measured. */
export class Site {
  readonly center: CenterClient;
  readonly store: ConclaveClient;
  private counter = 0;

  private constructor(
    readonly options: SiteOptions,
    readonly member: MemberProcess,
  ) {
    this.center = new CenterClient({ url: member.url, author: { kind: 'program', name: 'benchmark' } });
    const config = { env, app: 'shop', cache: false } as const;
    this.store = createClient({ endpoints: [member.address], scope: 'app', config });
  }

  static async start(options: SiteOptions): Promise<Site> {
    const member = await MemberProcess.create('conclave');
    member.program = options.build.program;
    try {
      await member.startWithCenter();
      const site = new Site(options, member);
      for (const name of envs) await site.center.createEnv({ name });
      return site;
    } catch (error) {
      await member.remove();
      throw error;
    }
  }

  /** The number of things at this site, if the usual size has `usual`. */
  count(usual: number): number {
    return Math.ceil(usual * this.options.scale);
  }

  /** A new number with each call, for values and names that must differ from the earlier ones. */
  next(): number {
    this.counter += 1;
    return this.counter;
  }

  generate(usualKeys: number, kind: Pick<DocumentOrder, 'format' | 'shape'> = {}): GeneratedDocument {
    return generateDocument({ seed: this.options.seed, keys: this.count(usualKeys), ...kind });
  }

  /** Creates an app with the namespace `main`, and releases the document there. */
  async createSubject(document: GeneratedDocument, app = `subject-${this.next()}`): Promise<Subject> {
    const id = { env, app, namespace: 'main' };
    await this.center.createApp({ name: app });
    await this.center.createNamespace(app, { name: id.namespace, format: document.format, isPublic: true });
    await this.save(id, document.content);
    await this.release([id]);
    return { ...document, id };
  }

  async save(id: NamespaceName, content: string, bases: readonly string[] = []): Promise<void> {
    await this.center.saveDraft(id, { content, extends: bases, seen: '0' });
  }

  /** Changes one value in the draft, and returns the new value. */
  async edit({ id, path }: Subject): Promise<number> {
    const value = -this.next();
    await this.center.editDraft(id, { set: { [path]: value } });
    return value;
  }

  /** @param ids namespaces of one environment. */
  release(ids: readonly NamespaceName[]): ReturnType<CenterClient['release']> {
    const documents = ids.map(({ app, namespace }) => ({ app, namespace }));
    return this.center.release({ env: ids[0].env, documents });
  }

  /** The CPU time of the member and its config center for an action, including the background work that follows it. */
  async cpuOf(action: () => Promise<unknown>): Promise<number> {
    const before = await this.cpuWhenQuiet();
    await action();
    return (await this.cpuWhenQuiet()) - before;
  }

  /** An empty project that has this build's packed SDK, and dotenv. It is removed with the site. */
  createProject(): string {
    const project = mkdtempSync(join(this.member.directory, 'project-'));
    mkdirSync(join(project, 'node_modules/@conclave'), { recursive: true });
    symlinkSync(this.options.build.packedSdk, join(project, 'node_modules/@conclave/client'));
    symlinkSync(join(repositoryRoot, 'node_modules/dotenv'), join(project, 'node_modules/dotenv'));
    return project;
  }

  async remove(): Promise<void> {
    await this.store.close();
    await this.member.remove();
  }

  private async cpuWhenQuiet(): Promise<number> {
    let used = serverCpuMs(this.member);
    for (let period = 0; period < quiet.periodsMax; period += 1) {
      await sleep(quiet.periodMs);
      const earlier = used;
      used = serverCpuMs(this.member);
      if (used - earlier < quiet.share * quiet.periodMs) break;
    }
    return used;
  }
}

export function serverCpuMs(member: MemberProcess): number {
  return cpuMs(member.pid) + cpuMs(centerPid(member));
}

/** The variables of a process in a project. They keep it away from the user's contexts and caches. */
export function projectEnvironment(project: string): NodeJS.ProcessEnv {
  return { PATH: process.env['PATH'], HOME: project, XDG_CACHE_HOME: project, TMPDIR: project };
}
