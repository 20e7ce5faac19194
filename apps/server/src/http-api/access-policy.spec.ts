import { describe, expect, it } from 'vitest';
import { AccessPolicy, type AccessRequest, type AccessRules } from './access-policy.js';

const decide = (
  rules: Partial<AccessRules>,
  host: string | undefined,
  origin?: string,
  isTls = false,
  names: AccessRequest['names'] = 'containers',
): string => {
  const policy = new AccessPolicy({
    cors: [],
    hostWhitelist: [],
    ownHosts: ['db.internal'],
    isLoopbackOnly: true,
    ...rules,
  });
  const decision = policy.decide({ host, origin, isTls, names });
  return decision.kind === 'allowed' ? `allowed ${decision.allowOrigin ?? '-'}` : decision.kind;
};

describe('AccessPolicy', () => {
  it('takes loopback names, addresses and own names on a loopback listener, and no other names', () => {
    for (const host of [
      'localhost:2379',
      '127.0.0.1:2379',
      '[::1]:2379',
      '10.0.0.7',
      'DB.internal:2379',
      undefined,
    ]) {
      expect([host, decide({}, host)]).toEqual([host, 'allowed -']);
    }
    for (const host of ['evil.example', 'evil.example:2379', 'localhost.evil.example']) {
      expect([host, decide({}, host)]).toEqual([host, 'wrong-host']);
    }
  });

  it('applies the default rule instead of the whitelist to probes and scrapes', () => {
    const allows = (host: string, isProbe: boolean, isLoopbackOnly: boolean): boolean => {
      const policy = new AccessPolicy({ cors: [], hostWhitelist: ['listed'], ownHosts: [], isLoopbackOnly });
      return (
        policy.decide({ host, origin: undefined, isTls: false, names: 'containers', isProbe }).kind ===
        'allowed'
      );
    };
    expect([allows('10.0.0.7', true, true), allows('10.0.0.7', false, true)]).toEqual([true, false]);
    expect([allows('other', true, false), allows('other', true, true)]).toEqual([true, false]);
  });

  it('lets proxies and containers through under their names, and no page with them', () => {
    const container = 'host.docker.internal:2379';
    expect(decide({}, container, undefined, false, 'containers')).toBe('allowed -');
    expect(decide({}, 'config.example', undefined, false, 'containers')).toBe('wrong-host');
    expect(decide({}, 'config.example', undefined, false, 'any')).toBe('allowed -');
    expect(decide({}, 'evil.example', 'http://evil.example', false, 'any')).toBe('wrong-origin');
    expect(decide({ hostWhitelist: ['a.example'] }, 'b.example', undefined, false, 'any')).toBe('wrong-host');
  });

  it('takes every name elsewhere, unless a list says otherwise; TLS is not restricted', () => {
    expect(decide({ isLoopbackOnly: false }, 'any.example')).toBe('allowed -');
    expect(decide({ isLoopbackOnly: false, hostWhitelist: ['a.example'] }, 'any.example')).toBe('wrong-host');
    expect(decide({ isLoopbackOnly: false, hostWhitelist: ['a.example'] }, 'A.example:1')).toBe('allowed -');
    expect(decide({ hostWhitelist: ['*'] }, 'any.example')).toBe('allowed -');
    expect(decide({}, 'any.example', undefined, true)).toBe('allowed -');
  });

  it("accepts only this member's own pages, also on loopback", () => {
    expect(decide({}, 'localhost:2379', 'http://localhost:2379')).toBe('allowed http://localhost:2379');
    expect(decide({}, 'localhost:2379', 'http://localhost:3000')).toBe('wrong-origin');
    expect(decide({}, 'db.internal:2379', 'http://db.internal:2379')).toBe('allowed http://db.internal:2379');
    expect(decide({ isLoopbackOnly: false }, '10.0.0.7:2379', 'http://10.0.0.7:2379')).toBe(
      'allowed http://10.0.0.7:2379',
    );
    expect(decide({}, 'localhost:2379', 'http://evil.example')).toBe('wrong-origin');
    expect(decide({}, 'localhost:2379', 'null')).toBe('wrong-origin');
    expect(decide({ isLoopbackOnly: false }, '10.0.0.7:2379', 'http://6.6.6.6')).toBe('wrong-origin');
  });

  it('is not fooled by a foreign name that resolves to this member', () => {
    expect(decide({ isLoopbackOnly: false }, 'evil.example:2379', 'http://evil.example:2379')).toBe(
      'wrong-origin',
    );
  });

  it('accepts the listed origins in addition to its own, and all with a star', () => {
    const cors = ['https://app.example/'];
    expect(decide({ cors }, 'localhost', 'https://app.example')).toBe('allowed https://app.example');
    expect(decide({ cors }, 'localhost', 'http://localhost:3000')).toBe('wrong-origin');
    expect(decide({ cors }, 'localhost', 'http://localhost')).toBe('allowed http://localhost');
    expect(decide({ cors: ['*'] }, 'localhost', 'http://evil.example')).toBe('allowed *');
  });
});
