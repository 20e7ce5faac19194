import { type CanActivate, type ExecutionContext, Injectable, UnauthorizedException } from '@nestjs/common';
import { JwtService } from '@nestjs/jwt';

@Injectable()
export class JwtGuard implements CanActivate {
  constructor(private readonly jwt: JwtService) {}

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const { headers } = context.switchToHttp().getRequest<{ headers: { authorization?: string } }>();
    try {
      await this.jwt.verifyAsync(headers.authorization?.replace(/^Bearer /, '') ?? '');
      return true;
    } catch {
      throw new UnauthorizedException();
    }
  }
}
