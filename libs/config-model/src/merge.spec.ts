import { describe, expect, it } from 'vitest';
import { valueAt } from './formats/path-resolver.js';
import { merge, mergeTrees } from './merge.js';

describe('merging', () => {
  it('goes member by member through objects, and replaces everything else whole', () => {
    expect(merge({ host: 'a', port: 1, tags: ['x', 'y'] }, { port: 2, tags: ['z'] })).toEqual({
      host: 'a',
      port: 2,
      tags: ['z'],
    });
    expect(merge('text', { a: 1 })).toEqual({ a: 1 });
    expect(merge({ a: 1 }, 'text')).toBe('text');
    expect(merge({ a: 1 }, undefined)).toEqual({ a: 1 });
  });

  it('null takes away what lies below, and a null that lies below stays', () => {
    expect(merge({ a: 1, b: null, c: { d: 1 } }, { a: null, c: { d: null } })).toEqual({ b: null, c: {} });
  });

  it.each([
    ['nested over flat', { 'retry.max': 1, 'retry.wait': 2 }, { retry: { max: 5 } }],
    ['flat over nested', { retry: { max: 1, wait: 2 } }, { 'retry.max': 5 }],
    ['flat over flat', { 'retry.max': 1, 'retry.wait': 2 }, { 'retry.max': 5 }],
    ['partly nested over flat', { 'a.retry.max': 1, 'a.retry.wait': 2 }, { a: { 'retry.max': 5 } }],
    ['flat over partly nested', { 'a.retry': { max: 1, wait: 2 } }, { 'a.retry.max': 5 }],
  ])('%s means the same members', (_, below, above) => {
    const merged = mergeTrees(below, above);
    const retry = Object.keys(merged)[0]?.startsWith('a') === true ? 'a.retry' : 'retry';
    expect(valueAt(merged, `${retry}.max`)).toBe(5);
    expect(valueAt(merged, retry)).toEqual({ max: 5, wait: 2 });
  });

  it('null takes flat names away that stand for the object', () => {
    expect(mergeTrees({ 'retry.max': 1, 'retry.wait': 2, other: 3 }, { retry: null })).toEqual({ other: 3 });
    expect(mergeTrees({ retry: { max: 1, wait: 2 } }, { 'retry.max': null })).toEqual({ retry: { wait: 2 } });
  });

  it('names of a map stay as they are written', () => {
    const levels = { levels: { 'com.acme': 'info', 'com.acme.billing': 'debug' } };
    const merged = mergeTrees(levels, { levels: { 'com.acme': 'warn', 'org.lib': 'off' } });
    expect(merged).toEqual({
      levels: { 'com.acme': 'warn', 'com.acme.billing': 'debug', 'org.lib': 'off' },
    });
    expect(valueAt(merged, 'levels.com.acme')).toBe('warn');
    expect(valueAt(merged, 'levels.com.acme.billing')).toBe('debug');
    expect(valueAt(merged, 'levels.com\\.acme\\.billing')).toBe('debug');
  });

  it('the outcome is of the class of what lies below, and changes nothing of it', () => {
    class Database {
      host = 'a';
      port = 1;
      get address(): string {
        return `${this.host}:${this.port}`;
      }
    }
    const below = new Database();
    const merged = merge(below as never, { port: 2 }) as unknown as Database;
    expect(merged).toBeInstanceOf(Database);
    expect(merged.address).toBe('a:2');
    expect(below.port).toBe(1);
  });

  it('a name cannot change the prototype of anything', () => {
    const above = JSON.parse('{"__proto__": {"polluted": 1}, "__proto__.x": 1}') as Record<string, never>;
    const merged = mergeTrees({}, above);
    expect(Object.getPrototypeOf(merged)).toBe(Object.prototype);
    expect(({} as Record<string, unknown>)['polluted']).toBeUndefined();
    expect(valueAt(merged, '__proto__.x')).toBe(1);
  });
});
