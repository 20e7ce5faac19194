import { build } from 'esbuild';
import { once } from 'node:events';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { repositoryRoot } from '../../members/member-process.js';

/** The optional packages that the application does not use. */
const external = [
  '@nestjs/microservices',
  '@nestjs/platform-express',
  '@nestjs/terminus',
  '@nestjs/websockets',
  'class-transformer',
  'class-validator',
  'mysql2',
  'pg',
  'prom-client',
];

/** The application, the SDK and Nest as one script. It loads several times as fast as their files. */
export async function bundleApplication(file: string): Promise<string> {
  const entry = join(repositoryRoot, 'test/guest/private-parts', file);
  const { outputFiles } = await build({
    entryPoints: [entry],
    absWorkingDir: repositoryRoot,
    bundle: true,
    write: false,
    platform: 'node',
    format: 'cjs',
    external,
    define: { 'import.meta.url': JSON.stringify(pathToFileURL(entry).href) },
    tsconfigRaw: { compilerOptions: { experimentalDecorators: true } },
  });
  return outputFiles[0].text;
}

/** Edits the packages, and neither the SDK nor the application. A comment precedes the code of each file. */
export function editPackages(bundle: string, edit: (source: string) => string): string {
  return bundle
    .split(/^(?=\/\/ \S+\.[cm]?[jt]s$)/m)
    .map((file) => (/^\/\/ node_modules\/(?:@nestjs|cron)\//.test(file) ? edit(file) : file))
    .join('');
}

/** Resolves with the application's message, and rejects if one of its checks fails. */
export async function runBundle<T>(bundle: string, signal: AbortSignal): Promise<T> {
  // An evaluated script's variables are global, and would replace those that Node's own modules need.
  const script = `(() => {\n${bundle}\n})();`;
  const worker = new Worker(script, { eval: true, env: {}, execArgv: [], stderr: true });
  try {
    const [outcome] = (await once(worker, 'message', { signal })) as [T];
    return outcome;
  } finally {
    await worker.terminate();
  }
}
