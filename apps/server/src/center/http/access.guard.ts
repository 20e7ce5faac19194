import { CenterError } from '@conclave/center-api';
import { type CanActivate, type ExecutionContext } from '@nestjs/common';
import { type Access } from '../access/access.js';
import { type Needed, neededKey, type ViewedRequest } from './needs.js';

/** Lets requests in by the roles of their users. */
export class AccessGuard implements CanActivate {
  constructor(private readonly access: Access) {}

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const needed = Reflect.getMetadata(neededKey, context.getHandler()) as
      Needed | 'nothing' | 'administrator' | undefined;
    if (needed === 'nothing') return true;
    const request = context.switchToHttp().getRequest<ViewedRequest>();
    const viewer = await this.access.viewerOf(request.headers, request.method !== 'GET');
    request.viewer = viewer;
    if (viewer.user === undefined) return true;
    if (needed === undefined) {
      throw new CenterError({
        code: 'forbidden',
        message: 'this operation is not available while authentication is enabled',
      });
    }
    if (needed === 'administrator') viewer.checkAdministrator();
    else viewer.check(needed.role, needed.scopesOf(request));
    return true;
  }
}
