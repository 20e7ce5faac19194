import { BadGatewayException, NotFoundException } from '@nestjs/common';
import { RpcException } from '@nestjs/microservices';
import { GraphQLError } from 'graphql';

/** One call succeeds, three fail, and the caller is to blame for two. */
export const calls = ['ok', 'upstream', 'gateway', 'internal', 'missing', 'invalid'] as const;

export function resultOf(call: string, protocol: 'rpc' | 'graphql'): string {
  if (call === 'ok') return call;
  if (call === 'upstream') throw Object.assign(new Error('wrong API key'), { status: 401 });
  if (call === 'gateway') throw new BadGatewayException();
  if (call === 'missing') throw new NotFoundException();
  if (protocol === 'rpc') throw new RpcException(call === 'internal' ? { code: 13 } : call);
  throw new GraphQLError(call, {
    extensions: { code: call === 'internal' ? 'INTERNAL_SERVER_ERROR' : 'BAD_USER_INPUT' },
  });
}
