// Makes the tarballs that are published: node scripts/pack.mjs [--out=<folder>] [client] [server]; default dist/packages.
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stageClient } from './pack-client.mjs';
import { stageServer } from './pack-server.mjs';

process.chdir(dirname(dirname(fileURLToPath(import.meta.url))));
const out = resolve(
  process.argv.find((argument) => argument.startsWith('--out='))?.slice('--out='.length) ?? 'dist/packages',
);

function pack(folder) {
  // As part of `prepare`, this inherits the options of the npm command that runs it.
  const options = ['--json', '--silent', '--dry-run=false', '--global=false', '--pack-destination', out];
  const printed = execFileSync('npm', ['pack', ...options], {
    cwd: folder,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [{ filename, size, unpackedSize, entryCount }] = JSON.parse(printed);
  const kilobytes = (bytes) => `${Math.round(bytes / 1024)} KB`;
  console.log(
    `${join(out, filename)}: ${entryCount} files, ${kilobytes(size)}, ${kilobytes(unpackedSize)} unpacked`,
  );
}

const stages = { client: stageClient, server: stageServer };
const named = process.argv.slice(2).filter((argument) => !argument.startsWith('--out='));
const unknown = named.find((name) => !Object.hasOwn(stages, name));
if (unknown !== undefined) {
  console.error(`Unknown package "${unknown}". Choose from: ${Object.keys(stages).join(', ')}.`);
  process.exit(2);
}
mkdirSync(out, { recursive: true });
for (const [name, stage] of Object.entries(stages)) {
  if (named.length > 0 && !named.includes(name)) continue;
  const folder = join(out, name);
  await stage(folder);
  pack(folder);
}
