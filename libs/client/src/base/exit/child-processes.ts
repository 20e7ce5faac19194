import { existsSync, readFileSync } from 'node:fs';

/** Lists only the children of the calling thread, and so omits the compiler of a loader's hook thread. */
const childrenFile = '/proc/thread-self/children';
const pgrepMaxMs = 500;

/** True unless the application is known to have no child process. Node.js itself omits those that are unreferenced. */
export function mayHaveChildProcesses(): boolean {
  if (existsSync(childrenFile))
    return (readFileSync(childrenFile, 'utf8').match(/\d+/g) ?? []).some(isRunning);
  if (process.platform === 'win32') return process.getActiveResourcesInfo().includes('ProcessWrap');
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const noMatch = 1;
  return (
    spawnSync('pgrep', ['-P', String(process.pid)], { stdio: 'ignore', timeout: pgrepMaxMs }).status !==
    noMatch
  );
}

/** The first process of a container inherits orphans, which remain as zombies. */
function isRunning(pid: string): boolean {
  return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
}
