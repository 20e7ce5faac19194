import { type CallHandler, type ExecutionContext, Injectable, type NestInterceptor } from '@nestjs/common';
import { type Observable } from 'rxjs';
import { type AuthenticatedRequest } from '../../platform/access/decorators.js';
import { Protections } from './protections.js';

type Named = { readonly env?: unknown } | null | undefined;

/**
 * Denies every write that names a protected environment on a center without login. That includes drafts, because
 * approval depends on knowing who edited them.
 */
@Injectable()
export class ProtectedWritesInterceptor implements NestInterceptor {
  constructor(private readonly protections: Protections) {}

  async intercept(context: ExecutionContext, next: CallHandler): Promise<Observable<unknown>> {
    const request = context.switchToHttp().getRequest<AuthenticatedRequest>();
    const { method, params, body, principal, routeOptions } = request;
    const env = (params as Named)?.env ?? (body as Named)?.env;
    // The route that changes protection has its own rule, and a preview of secrets only reads.
    const isWrite =
      method !== 'GET' &&
      method !== 'HEAD' &&
      !/\/(protection|secrets\/preview)$/.test(routeOptions.url ?? '');
    if (isWrite && principal !== undefined && typeof env === 'string' && env !== '')
      await this.protections.checkLogin(principal, env);
    return next.handle();
  }
}
