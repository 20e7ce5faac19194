import { parseConnectionUrl } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { type StoreAddress } from './securing.js';
import { tokenUrl, type TokenUrlOptions } from './token-url.js';

const certificate = (letter: string): string =>
  `-----BEGIN CERTIFICATE-----\n${`MIGB${letter.repeat(172)}`.replace(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----`;
const [centers, callers] = [certificate('A'), certificate('B')];

function urlOf(store: Partial<StoreAddress>, options: Partial<TokenUrlOptions> = {}) {
  const token = { name: 'a', app: 'shop', env: 'prod', rights: [], clients: 0, token: 'a:b' };
  const created = { ...token, store: { endpoints: [], isStandalone: false, ...store } };
  const { url, ...warnings } = tokenUrl(created, { centerUrl: 'https://center', key: undefined, ...options });
  return { ...parseConnectionUrl(url), ...warnings };
}

const published = ['http://a:1', 'http://localhost:1', 'http://b:1', 'http://localhost:2'];

describe('the URL of a token', () => {
  it.for<[string[], Partial<TokenUrlOptions>, boolean]>([
    [['http://a:1'], { centerUrl: 'http://localhost:1' }, true],
    [['http://a:1'], { centerUrl: 'http://localhost:1', endpoints: ['http://a:1'] }, false],
    [['http://a:1'], { centerUrl: 'http://proxy' }, false],
    [published, { centerUrl: 'http://localhost:1' }, false],
  ])('with the members %j and %j may be unreachable: %s', ([endpoints, options, expected]) => {
    expect(urlOf({ endpoints }, options).mayBeUnreachable).toBe(expected);
  });

  it.for<[string, Partial<StoreAddress>, string, string[]]>([
    ['all members', { endpoints: ['http://b:1', 'http://a:1'] }, 'http://a:1', ['http://a:1', 'http://b:1']],
    [
      'remote addresses',
      { endpoints: ['http://localhost:1', 'unix://s:1', 'http://a:1'] },
      'http://c',
      ['http://a:1'],
    ],
    ['TLS addresses', { endpoints: ['http://a:1', 'https://a:2'] }, 'http://a:1', ['https://a:2']],
    ['a mapped port', { endpoints: ['http://localhost:2379'] }, 'http://127.0.0.1:9', ['http://127.0.0.1:9']],
    [
      'a local cluster',
      { endpoints: ['http://[::1]:1', 'http://[::1]:2'] },
      'http://localhost:1',
      ['http://[::1]:1', 'http://[::1]:2'],
    ],
    [
      'the store of a standalone center',
      { endpoints: ['http://localhost:1'], isStandalone: true },
      'http://c',
      ['http://localhost:1'],
    ],
    [
      'published ports',
      { endpoints: published },
      'http://127.0.0.1:1',
      ['http://localhost:1', 'http://localhost:2'],
    ],
    ['container names for a container', { endpoints: published }, 'http://a:1', ['http://a:1', 'http://b:1']],
    [
      'the names of machines that all advertise localhost',
      { endpoints: ['http://a:1', 'http://localhost:1', 'http://b:1', 'http://localhost:1'] },
      'http://localhost:1',
      ['http://a:1', 'http://b:1'],
    ],
    ["the center's address if no member is known", {}, 'https://center/base', ['https://center:443']],
  ])('has %s', ([, store, centerUrl, endpoints]) => {
    expect(urlOf(store, { centerUrl }).endpoints).toEqual(endpoints);
  });

  it.for<[string, Partial<StoreAddress>, Partial<TokenUrlOptions>, string[] | undefined, boolean]>([
    ["the center's CA", { ca: [centers] }, { ca: [] }, [centers], false],
    ["the caller's CA first", { ca: [centers] }, { ca: [callers] }, [callers], false],
    ['no bundle of the system', { ca: [centers] }, { ca: Array<string>(5).fill(callers) }, [centers], false],
    ['no public CA', { ca: [] }, {}, undefined, false],
    ['no CA without TLS', { endpoints: ['http://a:1'] }, { ca: [callers] }, undefined, false],
    ['no unknown CA', {}, {}, undefined, true],
    [
      "not the members' CA for a proxy",
      { ca: [centers] },
      { endpoints: ['https://proxy:1'] },
      undefined,
      true,
    ],
  ])('has %s', ([, store, options, ca, isCaMissing]) => {
    const url = urlOf(store, options);
    expect([url.ca, url.isCaMissing]).toEqual([ca, isCaMissing]);
  });
});
