import { type Direction } from './directions.js';

export const center = 'apps/center/src';

/** The areas, lowest first, with the packages that only they can use. An area imports only from lower ones. */
const areas: Readonly<Record<string, readonly string[]>> = {
  platform: ['@conclave/grpc', '@conclave/protocol'],
  catalogue: [],
  fleet: ['@conclave/protocol', 'ws'],
  identity: [],
  pipeline: [],
  'sign-in': ['jose', 'openid-client'],
  activity: ['libsql', 'pg', 'reflect-metadata', 'typeorm'],
  editing: [],
  release: [],
  application: ['@fastify/compress', '@fastify/static', 'prom-client', 'reflect-metadata'],
};

const packages = [
  '@conclave/center-api',
  '@conclave/client',
  '@conclave/config-model',
  '@nestjs/',
  'class-transformer',
  'class-validator',
  'fastify',
  'lru-cache',
  'node:',
  'rxjs',
];

const folders = Object.keys(areas).map((area) => `${center}/${area}`);

export const centerDirections: readonly Direction[] = Object.values(areas).map((own, level) => ({
  folder: folders[level],
  mayImport: folders.slice(0, level),
  packages: [...packages, ...own],
}));
