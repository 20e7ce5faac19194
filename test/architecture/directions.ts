import { centerDirections } from './center-directions.js';
import { cliDirections } from './cli-directions.js';

/**
 * The allowed imports, as a table. A file in `folder` may import from its own folder and from those in
 * `mayImport` (repository folders, or names of packages). Folders that are not listed have no restrictions.
 */
export interface Direction {
  readonly folder: string;
  readonly mayImport: readonly string[];
  /** The modules of Node and the packages that the folder may use; none by default. */
  readonly packages?: readonly string[];
}

const engine = 'apps/server/src/engine';
const protocol = '@conclave/protocol';
/** Allowed only for the class `Buffer`. A lint rule explains why it has to be imported. */
const buffer = 'node:buffer';

const sdk = 'libs/client/src';
const grpc = '@conclave/grpc';
const model = '@conclave/config-model';

const configBase = sdkFolders('base', 'cache', 'kv', 'lease', 'watch');
const configPackages = [
  protocol,
  model,
  'rxjs',
  'node:async_hooks',
  'node:crypto',
  'node:os',
  'node:util',
  buffer,
];

/** The folders of `config/` follow a release. Each may import from those before it, and types count as imports. */
const configDirections: readonly Direction[] = [
  'values',
  'model',
  'receiving',
  'admitting',
  'serving',
  'resources',
  'reporting',
]
  .map((name) => `${sdk}/config/${name}`)
  .map((folder, at, all) => ({
    folder,
    mayImport: [...configBase, ...all.slice(0, at)],
    packages: configPackages,
  }));

const concurrencyBase = sdkFolders('base', 'kv', 'lease', 'watch', 'lazy-results');
const concurrencyPackages = [model, 'rxjs', 'node:async_hooks', 'node:util', buffer];

/** Each folder of `concurrency/` may import from those before it. */
const concurrencyDirections: readonly Direction[] = ['fencing', 'claims', 'locks', 'elections']
  .map((name) => `${sdk}/concurrency/${name}`)
  .map((folder, at, all) => ({
    folder,
    mayImport: [...concurrencyBase, ...all.slice(0, at)],
    packages: concurrencyPackages,
  }));

/** Each folder of the SDK may import from the folders above it in this list. */
const sdkDirections: readonly Direction[] = [
  { folder: `${sdk}/base`, mayImport: [], packages: [protocol, model, 'rxjs', 'node:'] },
  { folder: `${sdk}/telemetry`, mayImport: sdkFolders('base'), packages: [protocol, 'rxjs'] },
  { folder: `${sdk}/handover`, mayImport: sdkFolders('base'), packages: [protocol, 'node:'] },
  {
    folder: `${sdk}/remote`,
    mayImport: sdkFolders('base', 'telemetry', 'handover'),
    packages: [
      protocol,
      grpc,
      'rxjs',
      'node:fs/promises',
      'node:tls',
      'node:util',
      'node:worker_threads',
      buffer,
    ],
  },
  { folder: `${sdk}/process`, mayImport: sdkFolders('base'), packages: [model, 'node:'] },
  {
    folder: `${sdk}/requests`,
    mayImport: sdkFolders('base', 'process'),
    packages: [model, `${grpc}/own-sockets`, 'node:'],
  },
  { folder: `${sdk}/memory`, mayImport: sdkFolders('base'), packages: [protocol, 'rxjs', buffer] },
  {
    folder: `${sdk}/cache`,
    mayImport: sdkFolders('base'),
    packages: [model, 'strip-json-comments', 'node:'],
  },
  { folder: `${sdk}/kv`, mayImport: sdkFolders('base'), packages: [protocol, buffer] },
  { folder: `${sdk}/lease`, mayImport: sdkFolders('base'), packages: [protocol, 'rxjs'] },
  {
    folder: `${sdk}/watch`,
    mayImport: sdkFolders('base', 'cache', 'kv'),
    packages: [protocol, 'rxjs', buffer],
  },
  {
    folder: `${sdk}/lazy-results`,
    mayImport: sdkFolders('base'),
    packages: ['rxjs', 'node:net', 'node:stream', 'node:util'],
  },
  { folder: `${sdk}/concurrency`, mayImport: concurrencyBase, packages: concurrencyPackages },
  ...concurrencyDirections,
  {
    folder: `${sdk}/services`,
    mayImport: sdkFolders('base', 'kv', 'lease', 'watch', 'concurrency'),
    packages: [model, 'rxjs', 'node:module', buffer],
  },
  { folder: `${sdk}/config`, mayImport: configBase, packages: configPackages },
  ...configDirections,
  {
    folder: `${sdk}/instance`,
    mayImport: sdkFolders('base', 'process', 'kv', 'lease', 'watch', 'config'),
    packages: [model, 'rxjs', 'node:fs', 'node:net', 'node:worker_threads'],
  },
  {
    folder: `${sdk}/pools`,
    mayImport: sdkFolders('base', 'config'),
    packages: ['node:events', 'node:util', buffer],
  },
  {
    folder: `${sdk}/preload`,
    mayImport: sdkFolders(
      'base',
      'process',
      'requests',
      'cache',
      'config',
      'instance',
      'client.ts',
      'url-options.ts',
    ),
    packages: [model, 'rxjs', 'node:'],
  },
  { folder: `${sdk}/admin`, mayImport: [], packages: ['@conclave/center-api', model] },
  {
    folder: `${sdk}/nest`,
    mayImport: sdkFolders(
      'base',
      'telemetry',
      'process',
      'lease',
      'config',
      'instance',
      'pools',
      'lazy-results',
      'concurrency',
      'services',
      'client.ts',
      'live-variables.ts',
      'local-start.ts',
      'option-names.ts',
      'url-options.ts',
      'index.ts',
    ),
    packages: [
      model,
      'rxjs',
      '@nestjs/',
      'node:async_hooks',
      'node:http',
      'node:module',
      'node:net',
      'node:util',
    ],
  },
  {
    folder: `${sdk}/testing`,
    mayImport: sdkFolders(
      'base',
      'remote',
      'memory',
      'kv',
      'config',
      'nest',
      'client.ts',
      'live-variables.ts',
      'index.ts',
    ),
    packages: [protocol, grpc, model, 'rxjs', '@nestjs/common', 'node:crypto', 'node:module', buffer],
  },
];

function sdkFolders(...names: readonly string[]): string[] {
  return names.map((name) => `${sdk}/${name}`);
}

export const directions: readonly Direction[] = [
  { folder: `${engine}/platform`, mayImport: [], packages: ['node:'] },
  { folder: `${engine}/raft`, mayImport: [`${engine}/platform/assert.ts`] },
  { folder: `${engine}/wal`, mayImport: [`${engine}/platform`, `${engine}/raft`], packages: ['node:zlib'] },
  {
    folder: `${engine}/snapshot`,
    mayImport: [`${engine}/platform`, `${engine}/raft`],
    packages: ['node:zlib', 'node:crypto', buffer],
  },
  {
    folder: `${engine}/backend`,
    mayImport: [`${engine}/platform`, `${engine}/raft`, `${engine}/snapshot`],
    packages: ['lmdb', 'node:worker_threads', 'node:os', 'node:fs', buffer],
  },
  {
    folder: `${engine}/mvcc`,
    mayImport: [`${engine}/platform`, `${engine}/backend`],
    packages: [protocol, 'node:zlib', buffer],
  },
  {
    folder: `${engine}/watch`,
    mayImport: [`${engine}/platform`, `${engine}/backend/backend.ts`, `${engine}/mvcc`],
    packages: [protocol, buffer],
  },
  {
    folder: `${engine}/lease`,
    mayImport: [`${engine}/platform`, `${engine}/backend`],
    packages: [protocol, buffer],
  },
  {
    folder: `${engine}/auth`,
    mayImport: [`${engine}/platform`, `${engine}/backend`, `${engine}/mvcc`],
    packages: [protocol, buffer],
  },
  {
    folder: `${engine}/apply`,
    mayImport: ['platform', 'raft', 'backend', 'mvcc', 'watch', 'lease', 'auth'].map(
      (name) => `${engine}/${name}`,
    ),
    packages: [protocol, 'node:zlib', buffer],
  },
  {
    folder: `${engine}/replica`,
    mayImport: [
      ...['platform', 'raft', 'wal', 'snapshot', 'backend'],
      ...['apply', 'mvcc', 'watch', 'lease', 'auth'],
    ].map((name) => `${engine}/${name}`),
    packages: [protocol, buffer],
  },
  {
    folder: `${engine}/damage`,
    mayImport: ['platform', 'raft', 'snapshot', 'backend', 'mvcc', 'lease', 'auth', 'apply', 'replica'].map(
      (name) => `${engine}/${name}`,
    ),
    packages: [protocol, 'node:zlib', 'node:worker_threads', 'node:fs', buffer],
  },
  {
    folder: 'apps/server/src/peer',
    mayImport: [
      `${engine}/platform`,
      `${engine}/raft`,
      `${engine}/auth/caller.ts`,
      `${engine}/apply/command.ts`,
      `${engine}/replica/peer-message.ts`,
      `${engine}/replica/peer-transport.ts`,
    ],
    packages: [protocol, '@conclave/grpc', 'node:'],
  },
  {
    folder: `${engine}/requests`,
    mayImport: [
      'platform',
      'raft',
      'backend',
      'mvcc',
      'watch',
      'lease',
      'auth',
      'apply',
      'replica',
      'damage',
    ].map((name) => `${engine}/${name}`),
    packages: [protocol, 'node:crypto', buffer],
  },
  {
    folder: 'apps/server/src/credentials',
    mayImport: [
      `${engine}/platform`,
      'apps/server/src/options/server-options.ts',
      'apps/server/src/options/token-signing.ts',
    ],
    packages: ['bcryptjs', 'jose', 'node:'],
  },
  {
    folder: 'apps/server/src/grpc-api',
    mayImport: [`${engine}/requests`],
    packages: [protocol, '@conclave/grpc', buffer],
  },
  { folder: 'apps/server/src/logging', mayImport: [`${engine}/platform`], packages: ['pino', 'node:'] },
  {
    folder: 'apps/server/src/metrics',
    mayImport: [`${engine}/platform`],
    packages: [protocol, 'prom-client', '@conclave/grpc', 'node:'],
  },
  {
    folder: 'apps/server/src/http-api',
    mayImport: [
      `${engine}/requests`,
      `${engine}/platform`,
      'apps/server/src/metrics',
      'apps/server/src/options/listen-url.ts',
    ],
    packages: [
      protocol,
      '@conclave/grpc',
      '@bufbuild/protobuf',
      '@nestjs/',
      'fastify',
      'rxjs',
      'reflect-metadata',
      'node:',
    ],
  },
  {
    folder: 'libs/protocol/src',
    mayImport: [],
    packages: ['@conclave/grpc/pieces', '@conclave/grpc/status', '@bufbuild/protobuf', buffer],
  },
  { folder: 'libs/grpc/src', mayImport: [], packages: ['node:'] },
  {
    folder: 'libs/config-model/src',
    mayImport: [],
    packages: ['@exodus/bytes/', 'ipaddr.js', 'parse-duration', 'pretty-bytes', 'pretty-ms', 'yaml'],
  },
  {
    folder: 'libs/center-api/src',
    mayImport: [],
    packages: ['@conclave/config-model', '@zip.js/zip.js', 'diff', 'fflate', 'strip-json-comments', 'yaml'],
  },
  ...centerDirections,
  ...cliDirections,
  ...sdkDirections,
];

/** Only these files may load LMDB. */
export const lmdbFiles = /^apps\/server\/src\/engine\/backend\/lmdb-[a-z-]+\.ts$/;
