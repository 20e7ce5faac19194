import { type DocumentView } from '@conclave/client';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { render } from './rendering.js';
import { type RunFlags } from './run-flags.js';
import { planOf } from './run-plan.js';

const tree = { APP_PORT: '1', apiKey: 'a', db: { host: 'h' }, NODE_OPTIONS: '--inspect' };
const view = { exists: true, format: 'yaml', tree, origins: new Map() } as unknown as DocumentView;
const variables = (flags: RunFlags) => render(planOf(['shop/env'], ['true'], flags, {}), [view]).variables;

it('sets the optional names of a file, except those of the runtime', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-names-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const varsFile = join(folder, '.env.example');
  writeFileSync(varsFile, '\uFEFFapiKey=\r\nexport DB_HOST=localhost\r\nMISSING=\r\nNODE_OPTIONS=\r\n');
  expect(variables({ varsFile })).toEqual({ apiKey: 'a', DB_HOST: 'h' });
  expect(() => variables({ varsFile, vars: ['MISSING'] })).toThrow('no value for MISSING');
});

it('sets a key that has the prefix under its own name, and under its converted name', () => {
  expect(variables({ prefix: 'APP' })).toMatchObject({ APP_PORT: '1', APP_APP_PORT: '1', APP_DB_HOST: 'h' });
});
