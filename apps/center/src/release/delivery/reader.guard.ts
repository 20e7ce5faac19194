import { CenterError } from '@conclave/center-api';
import {
  applyDecorators,
  type CanActivate,
  createParamDecorator,
  type ExecutionContext,
  Injectable,
  UseGuards,
} from '@nestjs/common';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { type FollowedLogin } from '../../platform/access/access.js';
import { Anonymous } from '../../platform/access/decorators.js';
import { ReaderLogins } from './reader-logins.js';

interface ReaderRequest extends FastifyRequest {
  login?: FollowedLogin;
}

@Injectable()
export class ReaderGuard implements CanActivate {
  constructor(private readonly logins: ReaderLogins) {}

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const request = context.switchToHttp().getRequest<ReaderRequest>();
    try {
      request.login = await this.logins.follow(request.headers);
      return true;
    } catch (error) {
      // Wget and Python's urllib send credentials only after a challenge.
      if (error instanceof CenterError && error.code === 'login-needed')
        void context.switchToHttp().getResponse<FastifyReply>().header('www-authenticate', challenge);
      throw error;
    }
  }
}

const challenge = 'Basic realm="conclave", charset="UTF-8"';

/** Authenticates the route with {@link ReaderGuard} instead of the global guard. */
export const ForReaders = (): MethodDecorator => applyDecorators(Anonymous(), UseGuards(ReaderGuard));

export const ReaderLogin = createParamDecorator(
  (_: unknown, context: ExecutionContext) => context.switchToHttp().getRequest<ReaderRequest>().login,
);
