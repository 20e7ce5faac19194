import { type CallHandler, type ExecutionContext, type NestInterceptor } from '@nestjs/common';
import { type Observable } from 'rxjs';
import { clientAddressHeader } from '../access/client-address.js';
import { requestClient } from '../access/request-client.js';
import { type ViewedRequest } from './needs.js';

/** Runs the handler of a write with {@link requestClient} set. */
export class RequestClientInterceptor implements NestInterceptor {
  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const { viewer, headers, method } = context.switchToHttp().getRequest<ViewedRequest>();
    if (method === 'GET') return next.handle();
    const address = String(headers[clientAddressHeader] ?? '');
    return requestClient.run({ user: viewer?.user, address }, () => next.handle());
  }
}
