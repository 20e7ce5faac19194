import { GrpcError } from '@conclave/grpc';
import { protocolErrors } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { MemberAccounts } from './accounts.js';
import { failureOfCall } from './member-calls.js';

function logIn(reason: keyof typeof protocolErrors): Promise<boolean> {
  const { code, message } = protocolErrors[reason];
  const call = () => Promise.reject(failureOfCall(new GrpcError(code, message)));
  return new MemberAccounts({ isPresent: true, call }).isRightPassword('editor', 'password', '');
}

it('reports a password as wrong only if the store says so', async () => {
  expect(await logIn('AuthFailed')).toBe(false);
  await expect(logIn('NoSpace')).rejects.toThrow('space exceeded');
  await expect(logIn('PermissionDenied')).rejects.toThrow('permission denied');
});
