// `node --import @conclave/client/register`. Node evaluates the application only after this has finished.
import { isMainThread, workerData } from 'node:worker_threads';
import { ignoreUrl, removeInherited } from '../process/marks.js';
import { processFacts, roleOf } from '../process/process-role.js';
import { exitAtEarlyRead } from './early-reads.js';
import { hasPreloadFlag, keepRequireHooks, pinSpecifier } from './node-flags.js';
import { enterPm2Worker } from './pm2.js';
import { type ThreadData } from './thread.js';

if (isMainThread) {
  const pm2 = enterPm2Worker();
  const facts = processFacts();
  const role = roleOf(facts);
  keepRequireHooks(facts.script);
  // A launcher such as PM2 would keep this path for applications in other folders.
  if (role !== 'none' || process.env['CONCLAVE_PRELOAD'] === 'off') pinSpecifier(import.meta.url);
  if (role === 'test') {
    removeInherited(process.env);
    ignoreUrl(process.env);
  } else if (role !== 'none') {
    const isInline =
      facts.script === '' || process.execArgv.some((flag) => /^(-p?e|-p|--eval|--print)(=|$)/.test(flag));
    const caching = import('./compile-cache.js');
    if (!hasPreloadFlag()) exitAtEarlyRead();
    (await caching).cacheCompiledCode();
    // Launchers and tests do not wait for the SDK to load. It loads after the check above, because its libraries read variables.
    await (await import('./preload.js')).preload({ role, isInline, pm2 });
  } else if (process.env['CONCLAVE_RUN_INSTANCE'] !== undefined) {
    const environment = { ...process.env, CONCLAVE_PRELOAD: undefined };
    if (roleOf({ ...facts, environment }) === 'instance') (await import('./run-requests.js')).countForRun();
  }
  pm2?.leave();
} else if ((workerData as Partial<ThreadData> | null | undefined)?.conclaveTask !== undefined) {
  await (await import('./thread-tasks.js')).runTask(workerData as ThreadData);
}
