import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ConfigModelError } from '../error.js';
import { isImportableName } from '../keyspace/names.js';
import { refText } from '../keyspace/namespace-ref.js';
import { certificatesIn } from './certificates.js';
import { appKeyFor, type ConnectionUrl, formatConnectionUrl, parseConnectionUrl } from './connection-url.js';

/** The parser reads only the outer DER header of a certificate. */
function certificateOf(content: readonly number[]): string {
  const { length } = content;
  const der = [0x30, ...(length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255]), ...content];
  const lines = btoa(String.fromCharCode(...der)).replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----`;
}

const ca = certificateOf(Array.from({ length: 400 }, (_, at) => at % 256));
const key = `ak-1:${'SECRET'.padEnd(43, 'k')}`;
const full: ConnectionUrl = {
  endpoints: ['https://m1.example:2379', 'https://[fd00::2]:443'],
  env: 'prod',
  app: 'shop',
  scope: 'app',
  namespaces: ['shop/main', 'infra/base'],
  prefix: 'APP',
  vars: ['APP_A', 'APP_B'],
  token: 'shop@prod/k3f9xq:SECRET',
  key: [key],
  ca: [ca],
};
const printed = formatConnectionUrl(full);

/** The message of the error, which must be the parser's own. */
function failureOf(text: string): string | undefined {
  try {
    parseConnectionUrl(text);
    return undefined;
  } catch (error) {
    expect(error).toBeInstanceOf(ConfigModelError);
    expect(error).toMatchObject({ code: 'invalid-url' });
    return (error as Error).message;
  }
}

describe('a connection URL', () => {
  it('has a stable format without percent signs', () => {
    expect(printed.replace(/&ca=MIIBkAAB[\w-]+$/, '&ca=…')).toBe(
      'conclaves://m1.example:2379,[fd00::2]:443?env=prod&app=shop&scope=app&namespaces=shop/main,infra/base' +
        `&prefix=APP&vars=APP_A,APP_B&token=shop@prod/k3f9xq:SECRET&key=${key}&ca=…`,
    );
  });

  it('tolerates whitespace, a slash, a missing port and full percent-encoding', () => {
    expect(parseConnectionUrl('\uFEFF conclave://a,[::1]/?token=a%40b%2Fc%3Ad\r\n')).toEqual({
      endpoints: ['http://a:2379', 'http://[::1]:2379'],
      token: 'a@b/c:d',
    });
    expect([undefined, '', ' \n'].map(parseConnectionUrl)).toEqual([undefined, undefined, undefined]);
  });

  it.for([
    [`'${printed}'`, 'without quotes'],
    ['https://a:2379?token=a:SECRET', 'it must be conclaves://'],
    ['conclave://shop:SECRET@a:2379', "credentials belong in the parameter 'token'"],
    ['conclave://a,b:70000', 'endpoint 2 must be HOST:PORT'],
    ['conclave://::1', '[IPV6]:PORT'],
    ['conclave://?app=shop', 'endpoint 1 must be'],
    ['conclave://a?token=a:b&SECRET', 'parameter 2 is unknown (this version supports env, app'],
    ['conclave://a?constructor=1', 'parameter 1 is unknown'],
    ['conclave://a?app=a&app=b', "'app' appears twice"],
    ['conclave://a?env=prod;token=a:SECRET', "'env' must be the name of an environment"],
    ['conclave://a?env=', "'env' must be"],
    ['conclave://a?token=SECRET', "'token' must be NAME:PASSWORD"],
    ['conclave://a?token=a:SECRET%', 'percent-encoded'],
    ['conclave://a?namespaces=main', 'APP/NAMESPACE'],
    [`conclave://a?key=${key.slice(0, -1)}`, 'a complete app key'],
    [printed.slice(0, -4), 'a complete certificate'],
    [printed.replace('conclaves', 'conclave'), "'ca' needs TLS"],
  ] as const)('names the problem and no credential (%#)', ([text, problem]) => {
    expect(failureOf(text)).toContain(problem);
    expect(failureOf(text)).toContain('conclave tokens create APP --url');
    expect(failureOf(text)).not.toContain('SECRET');
  });

  it('is not printed with both plain and TLS endpoints', () => {
    expect(() => formatConnectionUrl({ endpoints: ['http://a:1', 'https://b:1'] })).toThrow('endpoint 2');
  });

  it('gives its key only to a reader of its app and environment', () => {
    const readers = [full, { app: 'pay', env: 'prod' }, { app: 'shop', env: 'dev' }];
    expect(readers.map((reader) => appKeyFor(full, reader))).toEqual([key, undefined, undefined]);
  });

  it('takes only the certificates from a PEM file', () => {
    const privateKey = '-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----';
    expect(certificatesIn(`# old\n${ca}\n${privateKey}\n${ca}\n`)).toEqual([ca, ca]);
  });
});

describe('random connection URLs', () => {
  const runs = { seed: 39, numRuns: 200 };
  const name = fc.oneof(fc.string(), fc.string({ unit: 'binary' })).filter(isImportableName);
  const list = <T>(item: fc.Arbitrary<T>) => fc.array(item, { minLength: 1, maxLength: 3 });
  const host = fc.oneof(
    fc.domain(),
    fc.ipV4(),
    fc.ipV6().map((address) => `[${address}]`),
  );
  const urls = fc.record(
    {
      endpoints: list(
        fc.tuple(host, fc.integer({ min: 1, max: 65_535 })).map((parts) => `https://${parts.join(':')}`),
      ),
      env: name,
      app: name,
      namespaces: list(fc.record({ app: name, namespace: name }).map(refText)),
      token: name.map((password) => `shop@prod/a:${password}`),
      ca: list(fc.array(fc.nat(255), { minLength: 128, maxLength: 400, size: 'max' }).map(certificateOf)),
    },
    { requiredKeys: ['endpoints'] },
  );

  it('survive a round trip, and need no escaping', async () => {
    const property = fc.property(urls, (url) => {
      const text = formatConnectionUrl(url);
      expect(text).toMatch(/^[\w.~:@/%,?&=[\]-]+$/);
      expect(parseConnectionUrl(text)).toEqual(url);
    });
    await fc.assert(property, runs);
  });

  it('fail only with the error of the parser, which quotes nothing', async () => {
    const insertion = fc.oneof(
      fc.constantFrom(...'&=?,/%@:#[] '),
      fc.string({ unit: 'binary', maxLength: 4 }),
    );
    const property = fc.property(fc.nat(230), fc.nat(12), insertion, (at, removed, inserted) => {
      const damaged = printed.slice(0, at) + inserted + printed.slice(at + removed);
      expect(failureOf(damaged) ?? '').not.toMatch(/SECRET|k3f9xq|example/);
    });
    await fc.assert(property, { ...runs, numRuns: 1_000 });
  });
});
