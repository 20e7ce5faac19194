import { expect, it } from 'vitest';
import { shellWord, userNameOf } from './shell-commands.js';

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

it('names a user after its program', () => {
  expect(['grpc-go/1.26.0', 'my app', '', '???'].map(userNameOf)).toEqual([
    'grpc-go',
    'my',
    'client',
    'client',
  ]);
});
