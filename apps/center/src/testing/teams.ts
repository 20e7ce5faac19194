import { type DocumentFormat, type NamespaceId, parseRef } from '@conclave/config-model';
import { type ReleaseOutcome } from '@conclave/center-api';
import { type Principal } from '../platform/access/principal.js';
import { allowingCleartext } from './allowing-cleartext.js';
import { person, type TestCenter } from './test-center.js';

export const root = person('root');

export function idOf(name: string): NamespaceId {
  return { env: 'prod', ...parseRef(name) };
}

interface Settings {
  readonly extends?: readonly string[];
  readonly format?: DocumentFormat;
}

/** Shorthands for specs with several apps in `prod`. Namespaces are named as `app/namespace`. */
export class Teams {
  constructor(private readonly center: TestCenter) {}

  /** Namespaces whose name begins with `pub` are public. */
  async create(...names: readonly string[]): Promise<void> {
    const { catalogue } = this.center;
    await catalogue.createEnv(root, { name: 'prod' });
    const ids = names.map(idOf);
    for (const name of new Set(ids.map(({ app }) => app))) await catalogue.createApp(root, { name });
    for (const { app, namespace } of ids) {
      await catalogue.createNamespace(root, app, { name: namespace, isPublic: namespace.startsWith('pub') });
    }
  }

  async save(name: string, content: string, settings: Settings = {}): Promise<void> {
    const { draft } = await this.center.drafts.read(root, idOf(name));
    const save = { content, seen: draft?.revision ?? '0', ...settings };
    await allowingCleartext((choices) => this.center.drafts.save(root, idOf(name), { ...save, ...choices }));
  }

  release(caller: Principal, ...names: readonly string[]): Promise<ReleaseOutcome> {
    return this.center.releases.release(caller, { env: 'prod', documents: names.map(parseRef) });
  }

  async publish(name: string, content: string, settings: Settings = {}): Promise<ReleaseOutcome> {
    await this.save(name, content, settings);
    return this.release(root, name);
  }

  async setPublic(name: string, isPublic: boolean): Promise<void> {
    await this.center.catalogue.changeNamespace(root, parseRef(name), { isPublic });
  }
}
