// Makes the tarballs that are published: node scripts/pack.mjs [--out=<folder>] [client] [server]; default dist/packages.
// For the npm registry, add --repository=<web URL>, to which the manifests and READMEs then link.
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { stageClient } from './pack-client.mjs';
import { stageServer } from './pack-server.mjs';
import { removeStaleTarballs } from './stale-tarballs.mjs';

process.chdir(dirname(dirname(fileURLToPath(import.meta.url))));
const defaultOut = 'dist/packages';
const { values, positionals: named } = parseArgs({
  options: { out: { type: 'string', default: defaultOut }, repository: { type: 'string' } },
  allowPositionals: true,
});
const out = resolve(values.out);

function pack(folder) {
  // As part of `prepare`, this inherits the options of the npm command that runs it.
  const options = ['--json', '--silent', '--dry-run=false', '--global=false', '--pack-destination', out];
  const printed = execFileSync('npm', ['pack', ...options], {
    cwd: folder,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  // npm 12 prints an object by package name, and earlier versions print an array.
  const [{ filename, size, unpackedSize, entryCount }] = Object.values(JSON.parse(printed));
  const kilobytes = (bytes) => `${Math.round(bytes / 1024)} KB`;
  console.log(
    `${join(out, filename)}: ${entryCount} files, ${kilobytes(size)}, ${kilobytes(unpackedSize)} unpacked`,
  );
  return filename;
}

const stages = { client: stageClient, server: stageServer };
const unknown = named.find((name) => !Object.hasOwn(stages, name));
if (unknown !== undefined) {
  console.error(`Unknown package "${unknown}". Choose from: ${Object.keys(stages).join(', ')}.`);
  process.exit(2);
}
mkdirSync(out, { recursive: true });
for (const [name, stage] of Object.entries(stages)) {
  if (named.length > 0 && !named.includes(name)) continue;
  const folder = join(out, name);
  await stage(folder, values.repository);
  const tarball = pack(folder);
  // In a folder of the user, a lock file may still refer to an earlier version.
  if (out === resolve(defaultOut)) removeStaleTarballs(out, name, tarball);
}
