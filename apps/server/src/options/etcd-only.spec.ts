import { describe, expect, it } from 'vitest';
import { type Environment } from './environment.js';
import { environmentSuffix } from './flag-table.js';
import { etcdOnlyFlags } from './flags/etcd-only.js';
import { OptionsError } from './options-error.js';
import { readOptions } from './server-options.js';
import { etcdFlags } from './testing/etcd-flags.js';

interface Answer {
  readonly notices: readonly string[];
  readonly mistakes: readonly string[];
}

function read(argv: readonly string[], env: Environment = {}, file?: string): Answer {
  const disk = { readText: () => file, holdsMember: () => false };
  try {
    return {
      notices: readOptions({ argv, env, disk }).notices.map(({ text }) => text),
      mistakes: [],
    };
  } catch (error) {
    if (!(error instanceof OptionsError)) throw error;
    return { notices: [], mistakes: error.mistakes.map(({ subject, problem }) => `${subject}: ${problem}`) };
  }
}

describe("etcd's flags", () => {
  it('are all accepted at their defaults, on the command line, in the environment and in a file', () => {
    const argv = etcdFlags.map(([name, value]) => `--${name}=${value}`);
    const env = Object.fromEntries(
      etcdFlags.map(([name, value]) => [`ETCD_${environmentSuffix(name)}`, value]),
    );
    const file = JSON.stringify(Object.fromEntries(etcdFlags));
    expect(etcdFlags.length).toBeGreaterThan(120);
    expect(read(argv).mistakes).toEqual([]);
    expect(read([], env).mistakes).toEqual([]);
    expect(read(['--config-file=c'], {}, file).mistakes).toEqual([]);
  });

  it('that ask for nothing stand in one line of the log', () => {
    expect(read(['--proxy', 'off', '--peer-auto-tls=false', '--discovery=']).notices).toEqual([
      'these etcd options have default or empty values and are ignored: --proxy, --peer-auto-tls, --discovery',
    ]);
    expect(read(['--enable-pprof', '--feature-gates=InitialCorruptCheck=true']).notices).toEqual([
      '--enable-pprof is accepted but has no effect: use node --cpu-prof or node --inspect for profiling',
      '--feature-gates is accepted but has no effect: Conclave has no feature gates',
    ]);
  });

  it('that would restrict access are refused with an alternative, and their values are not printed', () => {
    for (const { names, isToggle, idle, otherwise, reason } of etcdOnlyFlags) {
      const [name = ''] = names;
      const other = isToggle ? String(idle === 'false') : 'something';
      const words = isToggle ? [`--${name}=${other}`] : [`--${name}`, other];
      const { mistakes } = read(words);
      expect([name, mistakes]).toEqual([name, otherwise === 'refused' ? [`--${name}: ${reason}`] : []]);
    }
  });

  it('on the command line take precedence over the environment, and a file over both', () => {
    expect(read([], { ETCD_PROXY: 'on' }).mistakes).toEqual([
      expect.stringMatching(/^ETCD_PROXY: proxy mode is not supported/),
    ]);
    expect(read(['--proxy=off'], { ETCD_PROXY: 'on' }).mistakes).toEqual([]);
    expect(read(['--config-file=c'], { ETCD_PROXY: 'on' }, 'proxy: off').mistakes).toEqual([]);
    const { mistakes } = read(['--config-file=c'], {}, 'peer-transport-security: { auto-tls: true }');
    expect(mistakes).toEqual([
      expect.stringMatching(
        /^config file key "peer-transport-security.auto-tls": self-signed certificates cannot/,
      ),
    ]);
  });
});

describe('a flag that does not exist', () => {
  it('is one mistake with its value', () => {
    expect(read(['--heartbeat-intreval', '50', '--name', 'a']).mistakes).toEqual([
      '--heartbeat-intreval: unknown flag; did you mean --heartbeat-interval?',
    ]);
    expect(read(['--discovry', 'http://x']).mistakes).toEqual([
      '--discovry: unknown flag; did you mean --discovery?',
    ]);
    expect(read(['--pre-vtoe', 'stray']).mistakes).toHaveLength(2);
    expect(read(['--nmae', '--data-dir=d']).mistakes).toHaveLength(1);
  });
});
