import { describe, expect, it } from 'vitest';
import { UsageError } from '../exit-codes.js';
import { type RunFlags } from './run-flags.js';
import { planOf } from './run-plan.js';

const plan = (flags: RunFlags, name = 'shop/web') => planOf([name], ['true'], flags, {});

describe('the command line of conclave run', () => {
  it.for([
    '',
    '_',
    'LD',
    'LD_',
    'ld_',
    'LD_LIBRARY',
    'NODE',
    'NODE_EXTRA_',
    'npm_config',
    'PYTHON',
    'JAVA_TOOL',
    'HTTPS',
    'CONCLAVE',
    'A=B',
    '1A',
  ])('rejects the prefix %j', (prefix) => expect(() => plan({ prefix })).toThrow(UsageError));

  it.for<RunFlags>([
    { prefix: 'LDAP' },
    { prefix: 'NOTES_' },
    { vars: ['NODE_ENV', 'HTTP_PORT'] },
    { prefix: 'NODE', vars: ['NODE_ENV'] },
  ])('accepts %j', (flags) => expect(plan(flags).variables).toBeDefined());

  it.for<[RunFlags, string]>([
    [{}, '--prefix, --vars, --vars-file or --file'],
    [{ varsFile: '/nowhere/.env.example' }, 'cannot use the names in /nowhere/.env.example'],
    [{ vars: ['A', 'PATH'] }, 'must not set PATH'],
    [{ prefix: 'LD', vars: ['LD_PRELOAD'] }, 'must not set LD_PRELOAD'],
    [{ vars: ['NODE_OPTIONS'] }, 'must not set NODE_OPTIONS'],
    [{ prefix: 'APP', vars: ['PORT'] }, 'use APP_PORT'],
    [{ prefix: 'APP', signal: 'SIGHUP' }, '--signal needs --file'],
    [{ prefix: 'APP', stagger: 1 }, '--stagger needs --restart'],
    [{ file: ['app.env'] }, 'a dotenv file needs --prefix or --vars'],
    [{ file: ['a'], check: [' '] }, '--check is empty'],
    [{ file: ['/etc/a.conf'], check: ['nginx -t -c /etc/a.conf'] }, 'instead of the candidate'],
    [{ file: ['a', 'b'], check: ['lint a', 'true'] }, 'replace the path with "$CONCLAVE_CONFIG_FILE_1"'],
    [{ file: ['a', 'b'], check: ['lint $CONCLAVE_CONFIG_FILE', 'true'] }, '"$CONCLAVE_CONFIG_FILE_1" for a'],
    [{ file: ['a.json', 'b'], format: ['yaml'] }, 'one --format for each --file'],
    [{ file: ['a', 'b', 'c'], format: ['json', 'yaml'] }, 'one --format for each --file'],
    [{ file: ['a', './a'], format: ['json', 'yaml'] }, 'has two formats'],
  ])('rejects %j', ([flags, message]) => expect(() => plan(flags)).toThrow(message));

  it('rejects a schema that no check would use', () => {
    const withSchema = (flags: RunFlags) =>
      planOf(['shop/web'], ['true'], flags, { CONCLAVE_SCHEMA: 'schema.js' });
    expect(() => withSchema({ prefix: 'APP' })).toThrow('pass --check');
    expect(withSchema({ prefix: 'APP', check: ['true'] }).checks).toEqual(['true']);
  });

  it('rejects restarts of a command that waits for a lock, but not of a script that takes one', () => {
    const restarting = (...command: [string, ...string[]]) =>
      planOf(['shop/web'], command, { prefix: 'APP', restart: true }, {});
    expect(() => restarting('bin/conclave', 'lock', 'job', '--', 'true')).toThrow('healthy start');
    expect(restarting('sh', '-c', 'conclave lock job -- ./migrate && ./serve').restarts).toBe(true);
  });

  it('rejects a namespace without an app', () => {
    expect(() => plan({ prefix: 'APP' }, 'web')).toThrow(UsageError);
  });

  it.for<[RunFlags, readonly string[]]>([
    [{ file: ['a', 'b.yml'], format: ['yaml'] }, ['yaml', 'yaml']],
    [{ file: ['a', 'b.json'], format: ['json', 'yaml'] }, ['json', 'yaml']],
    [{ file: ['a.json'], format: ['properties', 'yaml'] }, ['yaml']],
  ])('assigns the formats of %j', ([flags, formats]) => {
    expect(plan(flags).files.map(({ format }) => format)).toEqual(formats);
  });

  it('numbers its own files, and lets the last one decide what a single file would', () => {
    const flags = { file: ['/a.env', '/b.json'], prefix: 'APP' };
    const { environment, exportsVariables } = planOf(['shop/web'], ['true'], flags, {
      CONCLAVE_CONFIG_FILE_3: '/outer',
    });
    expect(environment).toEqual({
      CONCLAVE_CONFIG_FILE: '/b.json',
      CONCLAVE_CONFIG_FILE_1: '/a.env',
      CONCLAVE_CONFIG_FILE_2: '/b.json',
    });
    expect(exportsVariables).toBe(true);
    expect(plan({ ...flags, file: ['/b.json', '/a.env'] }).exportsVariables).toBe(false);
  });

  it('takes the format from the file name', () => {
    const names = ['.env', 'a.YML', 'a.json/conf', 'a.properties'];
    expect(plan({ file: names, prefix: 'APP' }).files.map(({ format }) => format)).toEqual([
      'dotenv',
      'yaml',
      undefined,
      'properties',
    ]);
  });
});
