import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { runCommand } from '../e2e/server/command.js';
import { freePorts, MemberProcess } from '../members/member-process.js';

/** Every team has five passwords to hash. Trials by hand keep the default cost. */
const specFlags = process.env['VITEST_POOL_ID'] === undefined ? [] : ['--bcrypt-cost=4'];

/** Runs `conclave init` for members on free loopback ports. They are not started. */
export async function initMembers(
  program: string,
  folder: string,
  size: number,
  flags: readonly string[],
): Promise<MemberProcess[]> {
  const free = await freePorts(3 * size);
  const members = Array.from({ length: size }, (_, at) => ({ name: `m${at + 1}`, ports: free.splice(0, 3) }));
  const { code, stderr } = await runCommand(process.execPath, [
    program,
    'init',
    ...members.map(({ name, ports }) => `${name}=127.0.0.1:${ports.join(':')}`),
    `--dir=${folder}`,
    '--listen=127.0.0.1',
    '--data-dir=data',
    '--backup-dir=../../backups',
  ]);
  if (code !== 0) throw new Error(`conclave init exited with ${code}: ${stderr}`);
  return Promise.all(
    members.map(({ name, ports }) => {
      const directory = join(folder, 'members', name);
      const configFile = join(directory, 'conclave.yaml');
      const config = parseDocument(readFileSync(configFile, 'utf8'));
      // A member with a config file rejects other flags.
      for (const flag of [...specFlags, ...flags]) {
        const [key, value = 'true'] = flag.replace(/^--/, '').split(/=(.*)/);
        config.set(key, value);
      }
      writeFileSync(configFile, config.toString());
      const initialCluster = config.get('initial-cluster') as string;
      const place = {
        name,
        initialCluster,
        state: 'new',
        clientPort: ports[0]!,
        peerPort: ports[1]!,
      } as const;
      return MemberProcess.create('conclave', {
        place,
        directory,
        configFile,
        clientScheme: 'https',
        peerScheme: 'https',
      });
    }),
  );
}
