import { existsSync, readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { findExampleFile } from '../process/example-file.js';

const failure =
  "conclave: the application was not started: the imports after '@conclave/client/register' do not wait for it, and one has read process.env without the released values; start the application with node --import @conclave/client/register\n";

/**
 * Ends the process if a module reads variables before the preload has set them. When an `import` statement loads the preload,
 * Node evaluates the following imports at its first `await`, before any microtask. With `--import`, in a bundle and
 * before a dynamic import, nothing runs in between. It exits at once, because that module would run on local values.
 */
export function exitAtEarlyRead(): void {
  const environment = process.env;
  if (!environment['CONCLAVE_URL']) return;
  const mayBeReleased = releasedNames(environment['CONCLAVE_URL']);
  let isWatching = false;
  const read = (name?: string | symbol): NodeJS.ProcessEnv => {
    if (isWatching && typeof name !== 'symbol' && (name === undefined || mayBeReleased(name))) {
      isWatching = false;
      process.stderr.write(failure);
      process.exit(1);
    }
    return environment;
  };
  // A module can keep this object, so it stays usable.
  const watched = new Proxy(environment, {
    get: (_, name): unknown => Reflect.get(read(name), name),
    has: (_, name) => Reflect.has(read(name), name),
    getOwnPropertyDescriptor: (_, name) => Reflect.getOwnPropertyDescriptor(read(name), name),
    ownKeys: () => Reflect.ownKeys(read()),
    set: (_, name, value) => Reflect.set(environment, name, value),
  });
  const replace = (next: NodeJS.ProcessEnv): void => {
    process.env = next;
    // For `import { env } from 'node:process'`.
    syncBuiltinESMExports();
  };
  replace(watched);
  isWatching = true;
  queueMicrotask(() => {
    isWatching = false;
    if (process.env === watched) replace(environment);
  });
}

/** An estimate, because the code that knows the permitted names has not loaded yet. */
function releasedNames(url: string): (name: string) => boolean {
  const read = (path: string): string | undefined =>
    existsSync(path) ? readFileSync(path, 'latin1').replaceAll('\0', '') : undefined;
  const example = /[?&](prefix|vars|varsFile)=/.test(url) ? undefined : findExampleFile(read);
  const words = example !== undefined && new Set(read(example)?.split(/\W+/));
  return (name) => !/^(NODE_|WATCH_REPORT_|CONCLAVE_)/.test(name) && (words === false || words.has(name));
}
