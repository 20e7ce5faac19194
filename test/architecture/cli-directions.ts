import { type Direction } from './directions.js';

const cli = 'apps/cli/src';

/** The tasks of `conclave config`, lowest first. A task imports only from lower ones. */
const tasks = [
  'base',
  'reading',
  'secrets',
  'editing',
  'transfer',
  'releasing',
  'incidents',
  'lifecycle',
  'access',
  'webhooks',
].map((task) => `${cli}/config/${task}`);

const foundation = [
  'connection',
  'operator/arguments.ts',
  'operator/byte-output.ts',
  'editor.ts',
  'exit-codes.ts',
  'failure-report.ts',
  'new-password.ts',
  'table.ts',
  'terminal.ts',
].map((path) => `${cli}/${path}`);

export const cliDirections: readonly Direction[] = tasks.map((folder, level) => ({
  folder,
  mayImport: [...foundation, ...tasks.slice(0, level)],
  packages: ['@conclave/', 'commander', 'node:'],
}));
