import { describe, expect, it } from 'vitest';
import { type Environment } from './environment.js';
import { readOptions, type ServerOptions } from './server-options.js';

const disk = { readText: () => undefined, holdsMember: () => false };
const read = (argv: readonly string[], env: Environment = {}): ServerOptions =>
  readOptions({ argv, env, disk }).options;

function urls(argv: readonly string[], env: Environment = {}): string[] {
  const { listenClientUrls, advertiseClientUrls, listenPeerUrls, initialAdvertisePeerUrls } = read(argv, env);
  const all = [listenClientUrls, advertiseClientUrls, listenPeerUrls, initialAdvertisePeerUrls];
  return all.flat().map(({ text }) => text.replace('http://', ''));
}

describe('--port', () => {
  const moved = ['localhost:3379', 'localhost:3379', 'localhost:3380', 'localhost:3380'];

  it('moves a member as a whole', () => {
    expect(urls(['--port', '3379'])).toEqual(moved);
    expect(urls([], { CONCLAVE_PORT: '3379' })).toEqual(moved);
    const { initialMembers } = read(['--port=3379', '--name=b']);
    expect([...initialMembers]).toEqual([['b', ['http://localhost:3380']]]);
  });

  it('leaves URLs alone that are given', () => {
    const given = ['--listen-peer-urls=http://10.0.0.1:1', '--advertise-client-urls=http://c:2'];
    expect(urls(['--port=3379', ...given])).toEqual([
      'localhost:3379',
      'c:2',
      '10.0.0.1:1',
      'localhost:2380',
    ]);
  });

  it('is not what Kubernetes says of services with these names', () => {
    const links = { CONCLAVE_PORT: 'tcp://10.0.0.1:2379', ETCD_PORT: 'tcp://10.0.0.1:2379' };
    expect(urls([], links)[0]).toBe('localhost:2379');
  });

  it.each(['0', '65535', '99999', 'x'])('refuses %s once', (port) => {
    expect(() => read([`--port=${port}`])).toThrow(/^1 invalid option:\n {2}--port \(given/);
  });
});
