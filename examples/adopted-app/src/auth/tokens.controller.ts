import { Controller, Post } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import { JwtService } from '@nestjs/jwt';

@Controller('tokens')
export class TokensController {
  constructor(
    private readonly jwt: JwtService,
    private readonly config: ConfigService,
  ) {}

  @Post()
  async create(): Promise<{ token: string }> {
    const audience = this.config.getOrThrow<string>('JWT_AUDIENCE');
    return { token: await this.jwt.signAsync({ sub: 'guest' }, { audience }) };
  }
}
