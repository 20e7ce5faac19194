import { type CanActivate, type ExecutionContext, Injectable, UnauthorizedException } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import { JwtService } from '@nestjs/jwt';

@Injectable()
export class JwtGuard implements CanActivate {
  constructor(
    private readonly jwt: JwtService,
    private readonly config: ConfigService,
  ) {}

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const { headers } = context.switchToHttp().getRequest<{ headers: { authorization?: string } }>();
    const audience = this.config.getOrThrow<string>('JWT_AUDIENCE');
    try {
      await this.jwt.verifyAsync(headers.authorization?.replace(/^Bearer /, '') ?? '', { audience });
      return true;
    } catch {
      throw new UnauthorizedException();
    }
  }
}
