import { stat } from 'node:fs/promises';
import { createClient } from '@conclave/client';
import { grpcTransportOver } from '@conclave/client/internal';
import { checkedName, ConfigModelError, devStoreKey } from '@conclave/config-model';
import { nodeRuntime } from '@conclave/grpc';
import { type EmbeddedMember, ListenError, startEmbedded } from '../embed.js';
import { FolderService } from './folder-service.js';
import { watchFolder } from './folder-watch.js';
import { tellRefusals } from './refusals.js';
import { makeSampleFolder } from './sample-folder.js';

export interface DevOptions {
  readonly folder: string;
  /** The options as text from the command line. */
  readonly port: string;
  readonly env: string;
  readonly dataDir?: string;
}

/** Exit codes of the process. */
const exitFailed = 1;
const exitUsage = 2;
const exitForced = 130;

/**
 * Runs a member for development, with the configuration in a folder, until a signal ends it: `conclave dev`.
 * Every save of a file is a release.
 */
export async function runDev(options: DevOptions): Promise<void> {
  const print = (line: string): void => void process.stdout.write(`${line}\n`);
  const mistakes = await mistakesOf(options);
  if (mistakes.length > 0) {
    for (const mistake of mistakes) process.stderr.write(`${mistake}\n`);
    process.exitCode = exitUsage;
    return;
  }
  const { folder, env, dataDir } = options;
  const member = await startMember(options);
  if (member === undefined) return;
  const sample = await makeSampleFolder(folder);
  const transport = grpcTransportOver({ ...nodeRuntime, connect: () => member.connect() });
  const client = createClient({ endpoints: ['embedded:2379'], transport, auth: 'none' });
  const service = new FolderService(client, { folder, env, print, wall: () => Date.now() });
  print(
    `member     ${member.endpoint}  (data ${dataDir === undefined ? 'in memory only' : `in ${dataDir}`})`,
  );
  print(`console    ${member.endpoint}/console/  (a release there writes the file)`);
  print(
    `folder     ${folder}  (<app>/<namespace>.yaml is for '${env}', <app>/<env>/<namespace>.yaml for any other)`,
  );
  if (sample !== undefined)
    print(`new        ${sample}  (the folder did not exist; edit this example, or add your own files)`);
  const endRefusals = tellRefusals(client, print);
  let stopWatching: (() => Promise<void>) | undefined = undefined;
  // A program that reads the line `ready` may end the process at once. So the signal handlers are installed
  // before.
  endOnSignal(async () => {
    endRefusals();
    await stopWatching?.();
    await client.close();
    await member.stop();
    print('ended');
  });
  await service.look(true);
  // An earlier mark would give running clients their defaults until the files are released.
  await client.kv.put(devStoreKey, '');
  print('ready      every save is a release; press Ctrl-C to stop');
  stopWatching = watchFolder(folder, () => service.look());
  void member.failed.then((cause) => {
    process.stderr.write(`the member cannot continue: ${cause.message}\n`);
    process.exit(exitFailed);
  });
}

async function mistakesOf({ folder, port, env }: DevOptions): Promise<readonly string[]> {
  const mistakes: string[] = [];
  // A missing folder is created.
  const isFolder = await stat(folder).then(
    (found) => found.isDirectory(),
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  );
  if (!isFolder) mistakes.push(`${folder} is not a folder: name one that holds <app>/<namespace>.yaml files`);
  if (!/^\d{1,5}$/.test(port) || Number(port) > 65_535) {
    mistakes.push(`--port ${port}: expected a number from 0 (any free port) to 65535`);
  }
  try {
    checkedName(env, '--env');
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    mistakes.push(error.message);
  }
  return mistakes;
}

/** Returns undefined when the member cannot be started. The reason is on standard error. */
async function startMember({
  port,
  dataDir,
}: DevOptions): Promise<(EmbeddedMember & { endpoint: string }) | undefined> {
  try {
    return await startEmbedded({
      port: Number(port),
      options: { center: 'on' },
      ...(dataDir === undefined ? {} : { dataDir }),
    });
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    process.stderr.write(`${error instanceof ListenError ? portProblem(port, error.code) : message}\n`);
    process.exitCode = exitFailed;
    return undefined;
  }
}

/**
 * Explains that the port is not available. The member's own error names flags that this command does not
 * have.
 */
function portProblem(port: string, code: string): string {
  const why =
    code === 'EADDRINUSE' ? 'is in use, maybe by another member' : `cannot be listened on (${code})`;
  return `port ${port} of 127.0.0.1 ${why}: choose another with --port, or --port 0 for any free one`;
}

/** The first signal ends the process in order, the second one at once. */
function endOnSignal(end: () => Promise<void>): void {
  let isEnding = false;
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      if (isEnding) process.exit(exitForced);
      isEnding = true;
      end().then(
        () => process.exit(0),
        (error: unknown) => {
          process.stderr.write(
            `${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
          );
          process.exit(exitFailed);
        },
      );
    });
  }
}
