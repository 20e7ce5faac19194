import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';

const { currentBundle } = (await import(join(repositoryRoot, 'bin/member-bundle.mjs'))) as {
  readonly currentBundle: (root: URL) => URL | undefined;
};

describe('the bundle of a checkout', () => {
  it.each(['apps/server/dist/.tsbuildinfo', 'libs/grpc/dist/.tsbuildinfo', 'package-lock.json'])(
    'is run only while it is complete and newer than %s',
    (input) => {
      const folder = mkdtempSync(join(tmpdir(), 'conclave-checkout-'));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const afterWriting = (file: string, second: number): string | undefined => {
        const path = join(folder, file);
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, '');
        utimesSync(path, second, second);
        return currentBundle(pathToFileURL(`${folder}/`))?.href;
      };
      expect(afterWriting(input, 1)).toBeUndefined();
      expect(afterWriting('apps/server/dist/bundle/main.mjs', 2)).toBeUndefined();
      expect(afterWriting('apps/server/dist/bundle/package.json', 3)).toMatch(/bundle\/main\.mjs$/);
      expect(afterWriting(input, 4)).toBeUndefined();
    },
  );
});
