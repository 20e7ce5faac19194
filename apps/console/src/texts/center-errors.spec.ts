import { CenterError, type Failure } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { chineseError, chineseReason } from './center-errors.js';

it.each<[Failure, string]>([
  [{ code: 'login-needed', message: 'invalid username or password' }, '用户名或密码错误。'],
  [
    {
      code: 'forbidden',
      message: 'ann needs the role editor for prod/shop/*; nothing was changed; ask root',
    },
    'ann 需要 prod/shop/* 的 editor 角色，未做任何更改。请联系管理员授权。',
  ],
  [{ code: 'already-exists', message: "the app '$1' already exists" }, '$1 已存在，请换一个名称。'],
  [{ code: 'invalid', reason: 'store-full', message: 'no space' }, '存储空间已达配额。详情：no space'],
  [{ code: 'invalid', reason: 'unknown-name', message: 'no such app' }, '请求无效。详情：no such app'],
  [{ code: 'later' as never, message: 'something new' }, 'something new'],
])('translates %j', (failure, chinese) => {
  expect(chineseError(new CenterError(failure))).toBe(chinese);
});

it.each([
  'the newer draft has a syntax error; correct or discard that draft; the aborted changes then return to the draft',
  "root has not allowed emergency restores in 'prod'",
  'you edited this change, so you cannot approve it; nothing was changed; ask another releaser',
  'rollout 01 was already aborted; nothing was changed; its changes return to the draft',
  'url must be an http or https URL, such as https://ci.example.com/hooks/conclave; nothing was changed',
  'url must not contain a username or password; authenticate requests by their signature; nothing was changed',
  'app shpo does not exist; check its name; nothing was changed',
  "the namespace 'shop/main' was deleted, and its name is reserved until it is purged; nothing was changed",
  'max: the newest build declares the type number',
])('translates the reason: %s', (reason) => {
  expect(chineseReason(reason)).not.toMatch(/[a-z] [a-z]/);
});
