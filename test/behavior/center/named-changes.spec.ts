import { join } from 'node:path';
import { type DocumentFormat, parseStored } from '@conclave/config-model';
import { beforeAll, describe, expect, it } from 'vitest';
import { type BehaviorFixture, password, useFixture } from '../behavior-fixture.js';

interface Version {
  readonly env?: string;
  readonly format?: DocumentFormat;
  readonly extends?: readonly string[];
  readonly encrypt?: readonly string[];
}

const idOf = (ref: string, env = 'dev'): Readonly<Record<'env' | 'app' | 'namespace', string>> => {
  const [app = '', namespace = ''] = ref.split('/');
  return { env, app, namespace };
};

async function publish(
  fixture: BehaviorFixture,
  ref: string,
  content: string,
  version: Version = {},
): Promise<void> {
  const { env = 'dev', ...settings } = version;
  const id = idOf(ref, env);
  if (!(await fixture.api.namespaces('dev')).some(({ app, namespace }) => `${app}/${namespace}` === ref))
    await fixture.api.createNamespace(id.app, { name: id.namespace, isPublic: id.app === 'platform' });
  await fixture.api.saveDraft(id, { content, seen: '0', cleartextPaths: ['TOKEN'], ...settings });
  await fixture.api.release({ env, documents: [{ app: id.app, namespace: id.namespace }] });
}

async function createNames(fixture: BehaviorFixture): Promise<void> {
  const known = (await fixture.api.envs()).map(({ name }) => name);
  for (const name of ['dev', 'prod'].filter((env) => !known.includes(env)))
    await fixture.api.createEnv({ name });
  for (const name of ['shop', 'platform']) await fixture.api.createApp({ name });
}

const secrets = 'TOKEN: base-token\nmail:\n  key: base-key\nservers:\n  - host: a\n    password: of-a\n';
const encrypt = ['TOKEN', 'mail.key', 'servers.0.password'];

describe('the CLI', () => {
  const fixture = useFixture();
  beforeAll(async () => {
    await createNames(fixture);
    for (const env of ['dev', 'prod']) await publish(fixture, 'shop/common', secrets, { env, encrypt });
  });
  const textOf = async (ref: string, env?: string): Promise<string | undefined> => {
    const { draft, current } = await fixture.api.namespace(idOf(ref, env));
    return (draft ?? current)?.content;
  };
  const importing = (namespace: string, name: string, content: string, flags = ''): string =>
    `config import ${join(fixture.folder({ [name]: content }), name)} --app shop${name === '.env' ? ` --namespace ${namespace}` : ''}${flags}`;
  const hosts = (log: string, alias: string): string =>
    `log: ${log}\nprimary: &primary\n  host: good\n  port: 1\nstandby: &standby\n  host: bad\n  port: 1\ndatabase: *${alias}\n`;

  it.each([
    ['take', '--take-release database.host', 'primary'],
    ['keep', '--keep-draft database.host', 'standby'],
    ['set-theirs', 'database.host=good', 'primary'],
    ['set-mine', 'database.host=bad', 'standby'],
  ])('resolves an undone switch of an alias: %s', async (name, choice, alias) => {
    const ref = `shop/${name}`;
    for (const each of ['primary', 'standby']) await publish(fixture, ref, hosts('info', each));
    await fixture.run(`config set ${ref} log=warn`);
    expect(await fixture.run(`config rollback ${ref}`)).toContain("also changed 'database.host'");
    expect(await fixture.run('config status')).toContain(`the draft of ${ref} has 1 conflict`);
    expect(await fixture.run(`config set ${ref} log=debug`)).toContain("also changed 'database.host'");
    expect(await fixture.run(`config release ${ref}`, 3)).toContain('--keep-draft or --take-release');
    await fixture.run(`config set ${ref} ${choice}`);
    expect(await fixture.run('config status')).not.toContain(ref);
    await fixture.run(`config release ${ref}`);
    expect(await textOf(ref)).toBe(hosts('debug', alias));
  });

  it('keeps one value of a switched alias and takes another in one command', async () => {
    const text = (alias: string): string => hosts('info', alias).replace('bad\n  port: 1', 'bad\n  port: 2');
    for (const alias of ['primary', 'standby']) await publish(fixture, 'shop/both', text(alias));
    await fixture.run('config set shop/both log=warn');
    await fixture.run('config rollback shop/both');
    await fixture.run('config set shop/both --keep-draft database.host --take-release database.port');
    const { tree } = parseStored('yaml', (await textOf('shop/both')) ?? '');
    expect(tree['database']).toEqual({ host: 'bad', port: 1 });
  });

  it.each([
    ['--take-release', 'a: 1\n'],
    ['--keep-draft', 'a=2\nb=1\n'],
  ])('resolves a conflict of the whole document with %s', async (flag, expected) => {
    const ref = `shop/whole${flag}`;
    await publish(fixture, ref, 'a: 1\n');
    await publish(fixture, ref, 'a=2\n', { format: 'properties' });
    await fixture.run(`config set ${ref} b=0`);
    await fixture.run(`config rollback ${ref}`);
    await fixture.run(`config set ${ref} b=1`);
    expect(await fixture.run(`config release ${ref}`, 3)).toContain('as a whole');
    expect(await fixture.config('set', ref, flag, '')).toMatchObject({ code: 0 });
    await fixture.run(`config release ${ref}`);
    expect(await textOf(ref)).toBe(expected);
  });

  it.each([
    ['set shop/common --keep-draft --env prod', '--keep-draft has no value'],
    ['set shop/common --take-release a --take-release --env=prod', '--take-release has no value'],
    ['set shop/common --unset --env prod', '--unset has no value'],
    ['release shop/common --without --dry-run', '--without has no value'],
  ])('does not take an option for a path: %s', async (line, message) => {
    expect(await fixture.run(`config ${line}`, 2)).toContain(message);
  });

  it('resolves only the conflicts whose values config edit changes', async () => {
    for (const value of [1, 2]) await publish(fixture, 'shop/edited', `a: ${value}\nb: ${value}\n`);
    await fixture.run('config set shop/edited a=3 b=3');
    await fixture.run('config rollback shop/edited');
    await fixture.cli('config edit shop/edited', { environment: { VISUAL: "sed -i 's/a: 3/a: 4/'" } });
    const { draft } = await fixture.api.namespace(idOf('shop/edited'));
    expect(draft).toMatchObject({ content: 'a: 4\nb: 3\n', conflicts: [{ path: 'b' }] });
  });

  it('keeps inherited secrets in an import, and compares them in the drift check', async () => {
    await publish(fixture, 'shop/env', 'LOG: info\n', { extends: ['shop/common'] });
    const drift = (token: string): string =>
      importing('env', '.env', `LOG=info\nTOKEN=${token}\n`, ' --fail-on-drift');
    for (const token of ['', 'base-token']) await fixture.run(drift(token));
    expect(await fixture.run(drift('other'), 6)).toContain('differs from the current release in TOKEN');
    const file = 'LOG: debug\nTOKEN: ""\nmail:\nservers:\n  - host: a\n';
    expect(await fixture.run(importing('env', 'env.yaml', file))).toContain('omits: TOKEN, mail, servers');
    expect(await textOf('shop/env')).toBe('LOG: debug\n');
    for (const [content, problem] of [
      ['mail: false\n', "'mail' would hide the inherited secret 'mail.key'"],
      ['servers:\n  - host: a\n    pool: 1\n', 'an inherited list without its secrets'],
    ] as const)
      expect(await fixture.run(importing('env', 'env.yaml', content), 2)).toContain(problem);
  });

  it('skips an inherited secret in a promotion, and promotes a map over a single value', async () => {
    await publish(fixture, 'shop/web', 'TOKEN: dev\ncache:\n  ttl: 5\n');
    await publish(fixture, 'shop/web', 'cache: false\n', { env: 'prod', extends: ['shop/common'] });
    expect(await fixture.run('config promote shop/web TOKEN --to prod', 2)).toContain('holds a secret');
    await fixture.run('config promote shop/web cache --to prod');
    expect(await textOf('shop/web', 'prod')).toBe('cache: { ttl: 5 }\n');
  });

  it('keeps the secret of a base that a promotion adds, and rejects one that would lose it', async () => {
    await publish(fixture, 'shop/added', 'TOKEN: dev\nLOG: debug\n', { extends: ['shop/common'] });
    await publish(fixture, 'shop/added', 'LOG: info\n', { env: 'prod' });
    await fixture.run('config promote shop/added --to prod');
    expect(await textOf('shop/added', 'prod')).toBe('LOG: debug\n');
    await publish(fixture, 'shop/removed', 'TOKEN: dev\n');
    await publish(fixture, 'shop/removed', 'LOG: info\n', { env: 'prod', extends: ['shop/common'] });
    expect(await fixture.run('config promote shop/removed --to prod', 2)).toContain('would remove the base');
  });

  it('leaves out an alias together with the change of its anchor', async () => {
    await publish(fixture, 'shop/alias', 'p: &p { h: a, n: 1 }\n');
    await fixture.api.saveDraft(idOf('shop/alias'), { content: 'p: &p { h: a }\ne: *p\nx: 1\n', seen: '0' });
    await fixture.run('config release shop/alias --without p e');
    const { current } = await fixture.api.namespace(idOf('shop/alias'));
    expect(parseStored('yaml', current?.content ?? '').tree).toMatchObject({ p: { h: 'a', n: 1 }, x: 1 });
  });

  it('lists a change of bases in a JSON diff, and finds a dotted key in the history', async () => {
    await publish(fixture, 'shop/logs', 'logger.db: sql\n');
    await fixture.run('config extend shop/logs shop/common');
    await fixture.run('config set shop/logs a=1');
    const { stdout } = await fixture.cli('config diff shop/logs --output json');
    expect(JSON.parse(String(stdout))).toMatchObject([
      { path: 'a', after: 1 },
      { path: '(extends)', setting: 'extends', before: '', after: 'shop/common' },
    ]);
    const history = await fixture.cli('config history shop/logs --changed logger.db --output json');
    expect(JSON.parse(String(history.stdout))).toMatchObject([{ release: '1' }]);
  });

  it('warns that the base of a restored app was purged', async () => {
    await fixture.api.createApp({ name: 'old' });
    await publish(fixture, 'platform/gone', 'a: 1\n');
    await publish(fixture, 'old/main', 'b: 1\n', { extends: ['platform/gone'] });
    await fixture.run('config app delete old');
    expect(await fixture.run('config app restore old')).not.toContain('warning');
    await fixture.run('config app delete old');
    const base = { kind: 'namespace', app: 'platform', namespace: 'gone' } as const;
    await fixture.api.lifecycle.delete(base);
    await fixture.api.lifecycle.purge(base);
    expect(await fixture.run('config app restore old')).toContain(
      "warning: old/main in 'dev' extends platform/gone, which was purged",
    );
    expect(await fixture.run('config links')).not.toContain('platform/gone');
  });
});

describe('the secrets of a hidden base', () => {
  const fixture = useFixture();
  beforeAll(async () => {
    await createNames(fixture);
    await publish(fixture, 'shop/common', secrets, { env: 'prod', encrypt });
    for (const ref of ['shop/imported', 'shop/promoted'])
      await publish(fixture, ref, 'LOG: info\n', { env: 'prod', extends: ['shop/common'] });
    await publish(fixture, 'shop/promoted', 'LOG: debug\nTOKEN: dev\n');
    await fixture.api.createApp({ name: 'old' });
    await publish(fixture, 'platform/gone', 'a: 1\n', { env: 'prod' });
    await publish(fixture, 'old/hidden', 'b: 1\n', { env: 'prod', extends: ['platform/gone'] });
    await fixture.run('config app delete old');
    const base = { kind: 'namespace', app: 'platform', namespace: 'gone' } as const;
    await fixture.api.lifecycle.delete(base);
    await fixture.api.lifecycle.purge(base);
    await fixture.enableAuthentication({
      li: ['config:editor:*/shop/imported', 'config:editor:*/shop/promoted', 'config:viewer:dev/old/main'],
    });
  });
  const asLi = (line: string): Promise<string> => fixture.run(`${line} --user li:${password}`);
  const draftOf = async (ref: string): Promise<string | undefined> =>
    (await fixture.as('li').namespace(idOf(ref, 'prod'))).draft?.content;

  it('do not show among the purged bases of a deleted app', async () => {
    const listed = await fixture.as('li').lifecycle.deleted();
    expect(listed).toMatchObject([{ object: { app: 'old' } }]);
    expect(JSON.stringify(listed)).not.toContain('platform/gone');
  });

  it('stay inherited in an import', async () => {
    const file = join(fixture.folder({ '.env': 'LOG=debug\nTOKEN=\nOTHER=\n' }), '.env');
    const output = await asLi(`config import ${file} --app shop --namespace imported --env prod`);
    expect(output).toContain('keeps inherited secrets that the file leaves empty: TOKEN');
    expect(await draftOf('shop/imported')).toMatch(/^LOG: debug\nOTHER: ["']{2}\n$/);
  });

  const importList = async (item: string): Promise<string> => {
    const id = idOf('shop/imported', 'prod');
    const seen = (await fixture.as('li').namespace(id)).draft?.revision ?? '0';
    const content = `servers: [{ ${item} }]\n`;
    const saving = fixture.as('li').saveDraft(id, { content, seen, keepSecrets: 'import' });
    return saving.then((draft) => draft.content, String);
  };

  it('do not confirm a guess of the plain values in their list', async () => {
    const outputs = new Set<string>();
    for (const item of ['host: a', 'host: b', 'host: a, pool: 1', "host: a, password: ''"])
      outputs.add(await importList(item));
    expect([...outputs]).toEqual([expect.stringContaining("'servers' would replace a list with secrets")]);
  });

  it.each(['a', 'b'])('can be replaced by a list that has its own, for host %s', async (host) => {
    expect(await importList(`host: ${host}, password: own`)).toContain(`{ host: ${host}, password: enc:v1:`);
  });

  it('stay inherited in a promotion', async () => {
    expect(await asLi('config promote shop/promoted LOG TOKEN --to prod')).toContain('skipped  TOKEN');
    expect(await draftOf('shop/promoted')).toBe('LOG: debug\n');
  });
});
