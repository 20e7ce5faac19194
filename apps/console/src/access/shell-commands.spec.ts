import { expect, it } from 'vitest';
import { shellWord, userCommands, userNameOf } from './shell-commands.js';

it('quotes what a shell would change, and nothing else', () => {
  const plain = ['plain', 'shop@prod/k3:secret', '1,2=3+4%'];
  expect(plain.map(shellWord)).toEqual(plain);
  expect(['', 'a b', '$HOME', '`id`', '*', 'a;b', '~', 'é'].map(shellWord)).toEqual([
    "''",
    "'a b'",
    "'$HOME'",
    "'`id`'",
    "'*'",
    "'a;b'",
    "'~'",
    "'é'",
  ]);
  expect(shellWord("it's")).toBe(String.raw`'it'\''s'`);
});

it('makes a user for some keys, for all, or for everything', () => {
  expect(userCommands('jobs', { prefix: 'jobs for ann/' }, false).split('\n')).toEqual([
    'conclave role add jobs',
    "conclave role grant-permission --prefix=true jobs readwrite 'jobs for ann/'",
    'conclave user add jobs',
    'conclave user grant-role jobs jobs',
  ]);
  expect(userCommands('jobs', { prefix: '-x' }, false)).toContain('--prefix=true -- jobs readwrite -x');
  expect(userCommands('ops', 'everything', true).split('\n')).toEqual([
    'conclave --user root user add ops',
    'conclave --user root user grant-role ops root',
  ]);
});

it('names a user after its program', () => {
  expect(['grpc-go/1.26.0', 'my app', '', '???'].map(userNameOf)).toEqual([
    'grpc-go',
    'my',
    'client',
    'client',
  ]);
});
