import { etcdserverpb as pb, ProtocolError } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { CommandKind } from '../../apply/command.js';
import { userCaller } from '../../auth/caller.js';
import { type Logger } from '../../platform/logger.js';
import { withAccountLog } from './account-log.js';

it('warns of a change with an unknown outcome, and passes the error on', () => {
  const seen: unknown[] = [];
  const logger = { warn: (...entry: unknown[]) => seen.push(...entry) } as unknown as Logger;
  const context = { token: 't', caller: userCaller('root', 1), requireLeader: false, onCancel: undefined };
  const payload = pb.AuthUserDeleteRequest.encode({ name: 'ann' }).finish();
  const reply = withAccountLog(logger, context, CommandKind.UserDelete, payload, (error) =>
    seen.push(error?.reason),
  );
  reply(ProtocolError.of('Timeout'), undefined);
  expect(seen).toMatchObject([
    'a change of users or roles may have been applied',
    { change: 'deleted a user', user: 'ann', by: 'root' },
    'Timeout',
  ]);
});
