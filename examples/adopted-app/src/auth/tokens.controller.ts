import { Controller, Post } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import { JwtService } from '@nestjs/jwt';

/** Signs guest tokens with the secret that ConfigService returns during the request. */
@Controller('tokens')
export class TokensController {
  constructor(
    private readonly jwt: JwtService,
    private readonly config: ConfigService,
  ) {}

  @Post()
  async create(): Promise<{ token: string }> {
    const secret = this.config.getOrThrow<string>('JWT_SECRET');
    return { token: await this.jwt.signAsync({ sub: 'guest' }, { secret }) };
  }
}
