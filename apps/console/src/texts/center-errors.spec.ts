import { CenterError, type Failure } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { chineseError } from './center-errors.js';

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
