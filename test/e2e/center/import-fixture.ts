import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { configClass } from '@conclave/client';
import { type NamespaceId, refText } from '@conclave/config-model';
import { zipSync } from 'fflate';
import { CenterFixture } from './center-fixture.js';

export type Files = Readonly<Record<string, string | Uint8Array>>;

/** A namespace as Apollo's portal exports it. */
export function apolloItems(values: Readonly<Record<string, string>>): string {
  return JSON.stringify(Object.entries(values).map(([key, value], at) => ({ key, value, lineNum: at + 1 })));
}

/** A config center, with a temporary folder for the sources of imports. */
export class ImportFixture {
  readonly api: CenterClient;
  private readonly scratch = mkdtempSync(join(tmpdir(), 'conclave-import-'));

  private constructor(readonly center: CenterFixture) {
    this.api = new CenterClient({ url: center.url, author: { kind: 'person', name: 'Ann' } });
  }

  static async start(): Promise<ImportFixture> {
    return new ImportFixture(await CenterFixture.start('conclave'));
  }

  folder(files: Files = {}): string {
    const folder = mkdtempSync(join(this.scratch, 'source-'));
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), content);
    }
    return folder;
  }

  zip(files: Files): string {
    const entries = Object.entries(files).map(([path, content]) => [path, Buffer.from(content)] as const);
    return join(this.folder({ 'export.zip': zipSync(Object.fromEntries(entries)) }), 'export.zip');
  }

  /** Runs `conclave config import`, and joins both output streams. */
  async import(
    ...words: readonly string[]
  ): Promise<{ readonly code: number | string; readonly text: string }> {
    const { code, stdout, stderr } = await this.center.config('import', ...words);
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
    const client = this.center.client({ config: { app, env, cache: false, environment: {} } });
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

  async end(): Promise<void> {
    await this.center.end();
    rmSync(this.scratch, { recursive: true });
  }
}
