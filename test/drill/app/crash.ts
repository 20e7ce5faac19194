import { writeSync } from 'node:fs';

/** For a crashing topic, ends the process as an unhandled `error` event or the out-of-memory killer does. */
export async function crashOn(topic: string): Promise<void> {
  if (!topic.startsWith('crashing')) return;
  await new Promise(() =>
    setImmediate(() => {
      writeSync(process.stdout.fd, `Process ${process.pid} is ended by its topic at ${Date.now()}\n`);
      if (topic.includes('sigkill')) process.kill(process.pid, 'SIGKILL');
      throw new Error(`cannot decode the messages of ${topic}`);
    }),
  );
}
