import { spawnSync } from 'node:child_process';

/** @throws when the executable does not run, or is not etcd. */
export function etcdVersion(executable: string): string {
  const { error, stdout } = spawnSync(executable, ['--version'], { encoding: 'utf8', timeout: 30_000 });
  const version = error === undefined ? /^etcd Version: (\S+)/m.exec(stdout)?.[1] : undefined;
  if (version !== undefined) return version;
  throw new Error(
    `"${executable} --version" ${error === undefined ? 'printed no etcd version' : `failed (${error.message})`}. ` +
      'Pass the etcd executable with --etcd=PATH, or install it (Debian: etcd-server).',
  );
}
