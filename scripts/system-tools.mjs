// The system tools that tests use. Run as a script, it prints the packages that are missing.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';

/** The Debian package of each executable or absolute path pattern. Those of actionlint and Helm are on conda-forge. */
export const systemTools = {
  actionlint: 'actionlint',
  caddy: 'caddy',
  cc: 'gcc',
  'chromium-headless-shell': 'chromium-headless-shell',
  curl: 'curl',
  etcd: 'etcd-server',
  etcdctl: 'etcd-client',
  git: 'git',
  h2load: 'nghttp2-client',
  helm: 'kubernetes-helm',
  ip: 'iproute2',
  mariadb: 'mariadb-client',
  'mkfs.ext4': 'e2fsprogs',
  mount: 'mount',
  nginx: 'nginx-light',
  nsenter: 'util-linux',
  openssl: 'openssl',
  prlimit: 'util-linux',
  promtool: 'prometheus',
  psql: 'postgresql-client',
  python3: 'python3',
  'redis-server': 'redis-server',
  script: 'bsdutils',
  setsid: 'util-linux',
  socat: 'socat',
  sqlite3: 'sqlite3',
  strace: 'strace',
  'systemd-analyze': 'systemd',
  'systemd-notify': 'systemd',
  unshare: 'util-linux',
  '/usr/include/dlfcn.h': 'libc6-dev',
  '/usr/lib/postgresql/*/bin/postgres': 'postgresql',
  '/usr/lib/python3/dist-packages/etcd3': 'python3-etcd3',
  '/usr/lib/python3/dist-packages/javaproperties': 'python3-javaproperties',
  '/usr/lib/python3/dist-packages/yaml': 'python3-yaml',
  '/usr/sbin/mariadbd': 'mariadb-server',
  '/usr/sbin/pgbouncer': 'pgbouncer',
  '/usr/share/fonts/opentype/noto/NotoSansCJK-Regular.ttc': 'fonts-noto-cjk',
};

/** Part of every Linux and macOS installation. */
const baseTools = (
  'awk basename bash cat chmod cp dirname echo env false grep gzip head ln ls mkdir mkfifo mv printf rm sed sh ' +
  'sleep tail tar touch true which'
).split(' ');

/**
 * @param {string} name
 * @returns {string | undefined}
 */
function findExecutable(name) {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return folders.map((folder) => resolve(folder, name)).find((path) => existsSync(path));
}

/**
 * @param {Readonly<Record<string, string>>} tools
 * @returns {string[]}
 */
export function missingPackages(tools = systemTools) {
  const missing = Object.entries(tools).filter(([tool]) =>
    tool.startsWith('/')
      ? spawnSync('sh', ['-c', `ls -d ${tool}`]).status !== 0
      : findExecutable(tool) === undefined,
  );
  return [...new Set(missing.map(([, name]) => name))];
}

/**
 * Fills a folder with links to Node and the base tools. With it as PATH, a spec that needs a system package
 * fails or skips on every machine, not only on those without the package.
 *
 * @param {string} folder
 * @returns {string} the folder
 */
export function linkBaseTools(folder) {
  mkdirSync(folder, { recursive: true });
  symlinkSync(process.execPath, join(folder, 'node'));
  for (const name of baseTools) {
    const path = findExecutable(name);
    if (path !== undefined) symlinkSync(path, join(folder, name));
  }
  return folder;
}

if (process.argv[1] === import.meta.filename) console.log(missingPackages().join(' '));
