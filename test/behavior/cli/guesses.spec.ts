import { beforeAll, describe, expect, it } from 'vitest';
import { clientCommands } from '../../../apps/cli/src/help/command-tree.js';
import { completions } from '../../../apps/cli/src/help/completion.js';
import { type InteractiveTerminal } from '../../../apps/cli/src/terminal.js';
import { type CommandResult } from '../../e2e/server/command.js';
import { password, useFixture } from '../behavior-fixture.js';

const fixture = useFixture();
const center = fixture.api;

beforeAll(async () => {
  for (const name of ['prod', 'staging', 'old']) await center.createEnv({ name });
  await center.lifecycle.delete({ kind: 'env', env: 'old' });
  await fixture.run('config set shop/main retries=3 --create --env prod');
});

type Outcome = [code: number | string, stdout: string, stderr: string];
const outcomeOf = ({ code, stdout, stderr }: CommandResult): Outcome => [code, stdout.toString(), stderr];
/** Starts processes, for what the launcher does. */
const shell = (line: string): Promise<Outcome> => fixture.script(line).then(outcomeOf);
const cli = (line: string, environment = {}): Promise<Outcome> =>
  fixture.cli(line, { environment }).then(outcomeOf);

describe('help', () => {
  it('lists a few existing commands, and the others with --all', async () => {
    const [, help] = await shell('conclave --help');
    const daily = help.match(/(?<=^ {2})(?!conclave)[a-z]+( [a-z]+)?(?= )/gm) ?? [];
    const commands = clientCommands({ environment: {} } as InteractiveTerminal);
    const exists = (line: string): boolean => completions(commands, line.split(' ')).length > 0;
    expect(daily.filter((line) => !exists(line))).toEqual(['dev']);
    expect(daily.length).toBeLessThanOrEqual(16);
    expect((await shell('conclave help config'))[1]).not.toMatch(/^ {2}keyring /m);
    expect((await shell('conclave help config --all'))[1]).toMatch(/^ {2}keyring /m);
  });

  it.each([
    ['release', '`conclave config release`'],
    ['relase', '`conclave config release`'],
    ['serer', 'Did you mean server?'],
  ])('suggests a command for %s', async (word, command) => {
    expect(await shell(`conclave ${word} shop/main`)).toEqual([2, '', expect.stringContaining(command)]);
  });

  it('completes in bash', async () => {
    const script = `eval "$(conclave completion bash)"
      for line in "config rel" "init ren" "snapshot s" "server --data-d"; do
        COMP_WORDS=(conclave $line) COMP_CWORD=2
        _conclave conclave; echo "\${COMPREPLY[*]}"
      done`;
    expect(await shell(`bash -c '${script}'`)).toEqual([0, 'release\nrenew\nsave status\n--data-dir\n', '']);
  });
});

describe('--json', () => {
  it('prints only the result, before or after the command', async () => {
    const result = await cli('config get shop/main retries --draft --env prod --json');
    expect(result).toEqual([0, '3\n', '']);
    expect(await shell('conclave --json --env prod config get shop/main retries --draft')).toEqual(result);
  });

  it('prints a saved context', async () => {
    const [, stdout] = await cli(`context set a --center ${fixture.url} --json`, {
      XDG_CONFIG_HOME: fixture.folder(),
    });
    expect(JSON.parse(stdout)).toMatchObject({ name: 'a', env: 'dev', isCurrent: false });
  });

  it.each([
    ['config diff shop/main --json', { code: 'not-found', reason: 'unknown-name', exitCode: 2 }],
    ['config diff --output json', { code: 'usage', exitCode: 2 }],
    ['lease timetolive xyz --json', { code: 'usage', exitCode: 2 }],
    ['--endpoints ADDRESS lease revoke 1 --json', { reason: 'LeaseNotFound', exitCode: 1 }],
    ['snapshot status missing.db --json', { code: 'failed', exitCode: 1 }],
  ])('prints the error of %s on stderr', async (line, error) => {
    const [code, stdout, stderr] = await shell(`conclave ${line.replace('ADDRESS', fixture.member.address)}`);
    expect([code, stdout]).toEqual([error.exitCode, '']);
    expect(JSON.parse(stderr)).toMatchObject({
      error: { ...error, message: expect.stringMatching(/\w/) as string },
    });
  });
});

describe('a misspelled app', () => {
  it('is an error in a list of namespaces', async () => {
    expect(await cli('config namespace list shpo --env prod')).toEqual([
      2,
      '',
      expect.stringContaining("no app 'shpo'"),
    ]);
    await center.createApp({ name: 'empty' });
    expect((await cli('config namespace list empty --env prod'))[0]).toBe(0);
  });

  it('gets no token, unless --create adds the app and its environment', async () => {
    const unknown = expect.stringMatching(/no app 'shpo' .*nothing was changed.*: --create\n$/) as string;
    expect(await cli('tokens create shpo --env prod --url')).toEqual([2, '', unknown]);
    expect((await cli('tokens create mail --env lab --create --prefix APP'))[0]).toBe(2);
    expect(await center.appTokens()).toEqual([]);
    expect((await center.apps()).map(({ name }) => name)).not.toContain('mail');
    const [code, url] = await cli('tokens create mail --env lab --create --url');
    expect([code, url]).toEqual([0, expect.stringMatching(/token=mail@lab.*&key=/)]);
  });
});

describe('the environment', () => {
  it('is named with its origin', async () => {
    const named = await cli('config get shop/main retries --draft', { CONCLAVE_ENV: 'prod' });
    expect(named).toEqual([0, '3\n', 'environment: prod (from CONCLAVE_ENV)\n']);
    expect((await cli('tokens list'))[2]).toBe('');
  });

  it.each([
    ['diff shop/main --env production', /no environment 'production' .*config env create production/],
    ['set shop/main a=1', /^environment: dev \(the default.*\n.*no environment 'dev' .*add --create/],
    ['diff shop/main --env old', /config env restore old/],
  ])('must exist for config %s', async (line, message) => {
    expect(await cli(`config ${line}`)).toEqual([2, '', expect.stringMatching(message)]);
  });

  it('need not exist for locks or a watch', async () => {
    const notice = expect.stringContaining("no environment 'dev'") as string;
    expect(await cli('locks list')).toEqual([0, expect.stringMatching(/^NAME/), notice]);
    const watch = fixture.begin('watch', 'shop/main');
    await expect.poll(() => watch.printed()).toContain('release 0');
    await watch.closeOutput();
    expect(watch.printed()).toEqual(notice);
  });

  it('is not called unknown for a user who lacks a role in it', async () => {
    await fixture.enableAuthentication({
      ann: ['config:viewer:staging/shop/*'],
      bob: ['config:editor:*/shop/*'],
    });
    const denied = await cli(`config diff shop/main --env prod --user ann:${password}`);
    expect(denied).toEqual([1, '', expect.stringContaining('viewer')]);
  });

  it.each(['diff shop/mian --env staging', 'diff shop/main --env stagin', 'set shop/mian a=1 --env staging'])(
    'does not recommend creating a name to a user who may not: config %s',
    async (line) => {
      const [code, , stderr] = await cli(`config ${line} --user bob:${password}`);
      expect([code, stderr]).toEqual([2, expect.stringMatching(/; check the name\n$/)]);
    },
  );
});
