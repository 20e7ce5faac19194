import { expect, it } from 'vitest';
import { chatServiceOf } from './webhook.js';

it.each([
  ['https://open.larksuite.com/open-apis/bot/v2/hook/a', 'feishu', true],
  ['https://oapi.dingtalk.com/robot/send?access_token=a', 'dingtalk', true],
  ['https://qyapi.weixin.qq.com/cgi-bin/webhook/send?debug=1&key=a', 'wecom', true],
  ['https://hooks.slack.com/services/a', 'slack', true],
  ['https://example.webhook.office.com/webhookb2/a', 'teams', true],
  [
    'https://a.environment.api.powerplatform.com:443/workflows/a/triggers/manual/paths/invoke',
    'teams',
    false,
  ],
])('recognizes %s as %s', (url, kind, isCertain) => {
  expect(chatServiceOf(url)).toEqual({ kind, isCertain });
});

it.each([
  '',
  'https://ci.example.com/services/a',
  'https://ci.example.com/robot/send',
  'https://ci.example.com/?next=/open-apis/bot/v2/hook/a',
  'https://hooks.slack.com.example.com/services/a',
])('finds no chat service in %j', (url) => expect(chatServiceOf(url)).toBeUndefined());
