import { describe, expect, it } from 'vitest';
import { UsageError } from '../exit-codes.js';
import { type LockFlags, namingOptions } from '../lock/lock-flags.js';
import { type RunFlags } from '../run/run-flags.js';
import { planOf } from '../run/run-plan.js';
import { type InteractiveTerminal } from '../terminal.js';
import { readConnectionUrl } from './connection-url.js';
import { readCredentials } from './credentials.js';

const environment = {
  CONCLAVE_URL: 'conclave://127.0.0.1:1?env=prod&app=shop&scope=app&prefix=APP&token=url:secret',
  CONCLAVE_ENV: 'dev',
  CONCLAVE_USER: 'variable:secret',
};
const terminal = { environment } as Partial<InteractiveTerminal> as InteractiveTerminal;
const url = (await readConnectionUrl({}, environment))!;

describe('CONCLAVE_URL in run and lock', () => {
  it('is disabled by explicit endpoints, but not by an empty variable', async () => {
    expect(await readConnectionUrl({ endpoints: '127.0.0.1:2' }, environment)).toBeUndefined();
    expect(
      await readConnectionUrl({}, { ...environment, CONCLAVE_ENDPOINTS: '127.0.0.1:2' }),
    ).toBeUndefined();
    expect(await readConnectionUrl({}, { ...environment, CONCLAVE_ENDPOINTS: '' })).toEqual(url);
  });

  it('is a usage error when it is malformed', async () => {
    await expect(readConnectionUrl({}, { CONCLAVE_URL: 'shop' })).rejects.toThrow(UsageError);
  });

  it('has credentials that rank between the flag and the variables', async () => {
    expect(await readCredentials({}, terminal, url.token)).toMatchObject({ name: 'url' });
    expect(await readCredentials({ user: 'flag:secret' }, terminal, url.token)).toMatchObject({
      name: 'flag',
    });
    expect(await readCredentials({}, terminal, undefined)).toMatchObject({ name: 'variable' });
  });

  it('supplies the defaults of run', () => {
    const plan = (flags: RunFlags) => planOf(['infra/base'], ['true'], flags, environment, url);
    expect(plan({})).toMatchObject({ env: 'prod', app: 'shop', variables: { prefix: 'APP' } });
    expect(plan({}).environment).not.toHaveProperty('CONCLAVE_URL');
    expect(plan({ env: 'test', app: 'pay' })).toMatchObject({ env: 'test', app: 'pay' });
    expect(plan({ vars: ['PORT'] }).variables).toEqual({ only: ['PORT'], keepsNames: true });
    expect(plan({ file: ['a.json'] }).variables).toBeUndefined();
  });

  it.for([{ prefix: 'CONCLAVE' }, { vars: ['CONCLAVE_URL'] }])(
    'cannot let a release set it with %j',
    (names) => {
      const plan = () => planOf(['shop/main'], ['true'], {}, {}, { endpoints: url.endpoints, ...names });
      expect(plan).toThrow(/a release (must not )?set/);
    },
  );

  it('supplies the scope of a lock, unless a flag selects another', () => {
    const naming = (flags: LockFlags) => namingOptions(flags, terminal, url);
    expect(naming({})).toMatchObject({ scope: 'app', config: { env: 'prod', app: 'shop' } });
    expect(naming({ scope: 'global' })).toEqual({});
    expect(naming({ scope: 'global', keyPrefix: 'shop/' })).toEqual({ keyPrefix: 'shop/' });
  });

  it('leaves a lock with an environment and no scope as a usage error', () => {
    const { endpoints } = url;
    const error = /the lock needs a scope.*'prod'.*--scope app;.*--scope global.*--migrate-from global/;
    const withVariable = { ...terminal, environment: { CONCLAVE_ENV: 'prod' } };
    expect(() => namingOptions({ keyPrefix: 'shop/' }, terminal, url)).toThrow(error);
    expect(() => namingOptions({}, terminal, { endpoints, env: 'prod' })).toThrow(error);
    expect(() => namingOptions({ env: 'prod' }, terminal)).toThrow(error);
    expect(() => namingOptions({}, withVariable)).toThrow(error);
    expect(namingOptions({ raw: true }, withVariable)).toEqual({});
    expect(namingOptions({}, { ...terminal, environment: {} })).toEqual({});
  });
});
