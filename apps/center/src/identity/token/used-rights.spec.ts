import { type KeyRight } from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { usedRights, withCededKeys } from './used-rights.js';

const prefix = (key: string, access: KeyRight['access'] = 'readwrite'): KeyRight => ({
  key,
  isPrefix: true,
  access,
});

describe('used rights', () => {
  it('names what the keys of the SDK are used for, below any key prefix', () => {
    const rights = ['locks/a%2Fb/', 'team/elections/x/', 'shop/topics/t/', 'services/web/'].map((key) =>
      prefix(key),
    );
    expect(usedRights(rights).map(({ use, name }) => `${use} ${name}`)).toEqual([
      'election x',
      'lock a/b',
      'service web',
      'topic t',
    ]);
  });

  it('joins rights to the same keys, and leaves out those that another one includes', () => {
    const rights = [
      prefix('a/', 'read'),
      prefix('a/', 'write'),
      prefix('a/b/', 'read'),
      prefix('c/', 'read'),
    ];
    expect(usedRights([...rights, prefix('c/d/', 'write')])).toMatchObject([
      { key: 'a/', access: 'readwrite' },
      { key: 'c/', access: 'read' },
      { key: 'c/d/', access: 'write' },
    ]);
  });

  it('never proposes keys of the config center, alone or among others', () => {
    const rights = ['', '/', '/conclave/', '/conclave/drafts/'].map((key) => prefix(key));
    expect(usedRights([...rights, { ...prefix('/con'), isPrefix: false }])).toMatchObject([{ key: '/con' }]);
  });

  it('adds the key with which a leader gives way', () => {
    const rights = withCededKeys([prefix('p/elections/x/'), prefix('locks/x/')]);
    expect(rights.map(({ key, isPrefix }) => [key, isPrefix])).toEqual([
      ['p/elections/x/', true],
      ['p/elections/x.ceded', false],
      ['locks/x/', true],
    ]);
    expect(usedRights(rights)).toHaveLength(2);
  });
});
