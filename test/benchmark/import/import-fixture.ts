import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { zipSync } from 'fflate';
import { CenterFixture } from '../../e2e/center/center-fixture.js';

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

  folder(): string {
    return mkdtempSync(join(this.scratch, 'source-'));
  }

  zip(files: Readonly<Record<string, string | Uint8Array>>): string {
    const entries = Object.entries(files).map(([path, content]) => [path, Buffer.from(content)] as const);
    const file = join(this.folder(), 'export.zip');
    writeFileSync(file, zipSync(Object.fromEntries(entries)));
    return file;
  }

  async end(): Promise<void> {
    await this.center.end();
    rmSync(this.scratch, { recursive: true });
  }
}
