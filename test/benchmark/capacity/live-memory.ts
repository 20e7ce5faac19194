import { readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export type LiveMemory = Pick<NodeJS.MemoryUsage, 'heapUsed' | 'arrayBuffers'>;

/** The Node.js option that lets {@link liveMemoryOf} measure a process. */
export const probeOption = `--import=${new URL('./heap-probe.js', import.meta.url).href}`;

const pollMs = 100;
const polls = 300;

/** A file, because a member does not pass on the output of its config center. */
const reportFile = (pid: number): string => join(tmpdir(), `bench-memory-${pid}.json`);

/** Buffers are freed in the background, after the collection that finds them unused. */
export async function liveMemory(): Promise<LiveMemory> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  collect();
  await delay(500);
  collect();
  return process.memoryUsage();
}

export async function reportLiveMemory(): Promise<void> {
  await writeFile(reportFile(process.pid), `${JSON.stringify(await liveMemory())}\n`, { flag: 'wx' });
}

export async function liveMemoryOf(pid: number): Promise<LiveMemory> {
  const file = reportFile(pid);
  await rm(file, { force: true });
  process.kill(pid, 'SIGUSR2');
  for (let poll = 0; poll < polls; poll += 1) {
    await delay(pollMs);
    const text = await readFile(file, 'utf8').catch(() => '');
    if (!text.endsWith('\n')) continue;
    await rm(file);
    return JSON.parse(text) as LiveMemory;
  }
  throw new Error(`process ${pid} did not report its memory; start it with ${probeOption}`);
}
