import { mvccpb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { KeyNamespace } from '../base/key-range.js';
import { ListedChanges } from './listed-changes.js';

describe('the known keys of a list', () => {
  it.each(['', 'p/'])('keep the bytes of every key, with the key prefix %j', (prefix) => {
    const keys = ['p/a', 'p/\xc3\xa4', 'p/\xfe', 'p/\xff'].map((name) => Buffer.from(name, 'latin1'));
    const kvs = keys.map((key) => mvccpb.KeyValue.create({ key, mod_revision: 2n }));
    const listed = new ListedChanges(new KeyNamespace(prefix), true);
    listed.add(kvs).next();
    expect(listed.keys?.differences(kvs, 2n, 2n, new Set()).next().value).toEqual({ lost: 0, later: 0 });
  });
});
