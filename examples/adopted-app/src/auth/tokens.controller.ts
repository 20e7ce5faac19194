import { Controller, Post } from '@nestjs/common';
import { JwtService } from '@nestjs/jwt';

@Controller('tokens')
export class TokensController {
  constructor(private readonly jwt: JwtService) {}

  @Post()
  async create(): Promise<{ token: string }> {
    return { token: await this.jwt.signAsync({ sub: 'guest' }) };
  }
}
