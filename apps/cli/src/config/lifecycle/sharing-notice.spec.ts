import { describe, expect, it } from 'vitest';
import { edit } from './lifecycle-commands.js';
import { links } from './link-commands.js';
import { type ConfigSession } from '../base/session.js';
import { sharedHistoryNotice } from './sharing-notice.js';

type Run = (session: ConfigSession) => Promise<void>;

async function noticesOf(run: Run): Promise<readonly string[]> {
  const notices: string[] = [];
  const accept = (): Promise<object> => Promise.resolve({});
  await run({
    env: 'prod',
    center: { envs: () => Promise.resolve([{ name: 'prod' }]), changeNamespace: accept, decideLink: accept },
    terminal: { tell: (text: string) => notices.push(text) },
    show: () => undefined,
  } as unknown as ConfigSession);
  return notices;
}

describe('the notice that tokens can read the history of a shared namespace', () => {
  it.each<[string, boolean, Run]>([
    ['--public', true, (session) => edit('namespace')(session, 'pay/db', { public: true })],
    ['--no-public', false, (session) => edit('namespace')(session, 'pay/db', { public: false })],
    ['--make-public', true, (session) => links(session, 'pay/db', { makePublic: true })],
    ['--approve', true, (session) => links(session, 'pay/db', { approve: 'shop' })],
    ['--reject', false, (session) => links(session, 'pay/db', { reject: 'shop' })],
  ])('is printed for %s: %s', async (_flag, isPrinted, run) => {
    expect(await noticesOf(run)).toEqual(isPrinted ? [sharedHistoryNotice] : []);
  });
});
