import { type CanActivate, type ExecutionContext, Injectable } from '@nestjs/common';
import { Access } from './access.js';
import { anonymousKey, type AuthenticatedRequest } from './decorators.js';

/** Authenticates requests. The services authorize them. */
@Injectable()
export class AccessGuard implements CanActivate {
  constructor(private readonly access: Access) {}

  async canActivate(context: ExecutionContext): Promise<boolean> {
    if (Reflect.hasMetadata(anonymousKey, context.getHandler())) return true;
    const request = context.switchToHttp().getRequest<AuthenticatedRequest>();
    request.principal = await this.access.principalOf(request.headers, request.method !== 'GET');
    return true;
  }
}
