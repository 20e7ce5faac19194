import { type CallHandler, type ExecutionContext, type NestInterceptor } from '@nestjs/common';
import { type Observable } from 'rxjs';
import { clientAddressHeader } from '../member/client-address.js';
import { requestClient } from '../member/request-client.js';
import { type AuthenticatedRequest } from './decorators.js';

/** Runs the handler of a write with {@link requestClient} set. */
export class RequestClientInterceptor implements NestInterceptor {
  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const { principal, headers, method } = context.switchToHttp().getRequest<AuthenticatedRequest>();
    if (method === 'GET') return next.handle();
    const address = String(headers[clientAddressHeader] ?? '');
    return requestClient.run({ user: principal?.user, address }, () => next.handle());
  }
}
