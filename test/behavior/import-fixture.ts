import { join } from 'node:path';
import { configClass } from '@conclave/client';
import { type NamespaceId, refText } from '@conclave/config-model';
import { zipSync } from 'fflate';
import { BehaviorFixture, type Files } from './behavior-fixture.js';

/** A namespace as Apollo's portal exports it. */
export function apolloItems(values: Readonly<Record<string, string>>): string {
  return JSON.stringify(Object.entries(values).map(([key, value], at) => ({ key, value, lineNum: at + 1 })));
}

/** Adds the steps of an import. */
export class ImportFixture extends BehaviorFixture {
  zip(files: Files): string {
    const entries = Object.entries(files).map(([path, content]) => [path, Buffer.from(content)] as const);
    return join(this.folder({ 'export.zip': zipSync(Object.fromEntries(entries)) }), 'export.zip');
  }

  /** Runs `conclave config import`, and joins both output streams. */
  async import(
    ...words: readonly string[]
  ): Promise<{ readonly code: number | string; readonly text: string }> {
    const { code, stdout, stderr } = await this.config('import', ...words);
    return { code, text: stderr + stdout.toString() };
  }

  async names(app: string): Promise<readonly string[]> {
    return (await this.api.namespaces('dev', app)).map(({ namespace }) => namespace);
  }

  /** Releases every draft of an environment, public namespaces first. */
  async releaseAll(env = 'dev'): Promise<void> {
    const drafts = (await this.api.namespaces(env)).filter(({ draftSavedAt }) => draftSavedAt !== undefined);
    drafts.sort((a, b) => Number(b.isPublic) - Number(a.isPublic));
    for (const { app, namespace } of drafts) await this.api.release({ env, documents: [{ app, namespace }] });
  }

  /** The values that an application reads at these paths. A missing value is `(none)`. */
  async read({ env, app, namespace }: NamespaceId, paths: readonly string[]): Promise<readonly unknown[]> {
    const client = this.instance({ app, env });
    const properties = Object.fromEntries(paths.map((path, at) => [`p${at}`, { path, default: '(none)' }]));
    const Values = configClass<Record<string, unknown>>({
      name: 'Values',
      namespace: refText({ app, namespace }),
      properties,
      validate: (value) => ({ value }),
    });
    const { value } = await client.config.ref(Values);
    await client.close();
    return paths.map((_, at) => value[`p${at}`]);
  }
}
