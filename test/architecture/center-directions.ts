import { type Direction } from './directions.js';

export const center = 'apps/server/src/center';

/** The folders that every feature can import, each with its own imports. */
const foundation: Readonly<Record<string, readonly string[]>> = {
  runtime: [],
  dto: [],
  store: ['runtime'],
  background: ['runtime', 'store'],
  member: ['runtime', 'store'],
  access: ['runtime', 'member'],
  'audit-log': ['runtime', 'access/principal.ts', 'store/tombstones.ts'],
};

/** The other features that each feature can import. */
const features: Readonly<Record<string, readonly string[]>> = {
  activity: ['declared', 'history', 'index'],

  approval: ['catalogue', 'cluster', 'declared', 'namespace', 'protection', 'publishing', 'release'],

  audit: ['activity', 'index'],

  catalogue: ['namespace'],

  cluster: [],

  coordination: [],

  declared: ['index', 'instance', 'namespace'],

  delivery: ['lifecycle', 'namespace', 'token'],

  draft: ['catalogue', 'declared', 'history', 'keys', 'namespace'],

  history: ['declared', 'namespace', 'protection', 'publishing'],

  index: ['namespace'],

  info: ['namespace', 'publishing'],

  instance: ['namespace'],

  keys: ['protection', 'instance', 'namespace', 'publishing'],

  lifecycle: ['catalogue', 'declared', 'draft', 'keys', 'namespace', 'token'],

  live: [],

  preflight: ['instance', 'namespace', 'publishing'],

  protection: ['namespace', 'publishing'],

  release: [
    'catalogue',
    'declared',
    'draft',
    'instance',
    'keys',
    'namespace',
    'preflight',
    'protection',
    'publishing',
    'sharing',
  ],

  rollout: ['draft', 'instance', 'namespace', 'publishing', 'release'],

  search: ['declared', 'catalogue', 'index', 'instance'],

  secret: ['catalogue', 'draft', 'keys', 'namespace', 'publishing'],

  securing: [],

  sharing: ['namespace', 'publishing', 'token'],

  token: ['namespace', 'publishing'],

  trial: ['instance', 'publishing', 'release', 'sharing'],

  users: ['token'],

  webhook: ['catalogue'],
};

const libraries = [
  '@conclave/center-api',
  '@conclave/client',
  '@conclave/config-model',
  'lru-cache',
  'node:',
  'rxjs',
];
const nest = [...libraries, '@nestjs/', 'class-transformer', 'class-validator', 'fastify'];

/** The packages that only some folders can use. */
const ownPackages: Readonly<Record<string, readonly string[]>> = {
  application: ['@fastify/static', 'reflect-metadata'],
  cluster: ['@conclave/protocol'],
  index: ['libsql', 'pg', 'reflect-metadata', 'typeorm'],
  live: ['ws'],
  member: ['@conclave/grpc', '@conclave/protocol'],
};

function direction(name: string, imports: readonly string[], packages = nest): Direction {
  return {
    folder: `${center}/${name}`,
    mayImport: imports.map((other) => `${center}/${other}`),
    packages: [...packages, ...(ownPackages[name] ?? [])],
  };
}

const shared = Object.keys(foundation);
const all = [...shared, ...Object.keys(features), 'namespace', 'publishing'];
const process = direction('process', [...all, 'application'], [...libraries, '@conclave/grpc']);

export const centerDirections: readonly Direction[] = [
  ...Object.entries(foundation).map(([name, imports]) => direction(name, imports)),
  ...Object.entries(features).map(([name, imports]) => direction(name, [...shared, ...imports])),
  // `conclave dev` runs these two in the member's process, which must not load Nest for them.
  direction('namespace', [], libraries),
  direction(
    'publishing',
    ['namespace', 'audit-log/audit-entry.ts', 'audit-log/audit-events.ts', 'audit-log/changed-paths.ts'],
    libraries,
  ),
  direction('application', all),
  {
    ...process,
    mayImport: [
      ...process.mayImport,
      'apps/server/src/start/product-version.ts',
      'apps/server/src/engine/platform/directory-lock.ts',
    ],
  },
];
