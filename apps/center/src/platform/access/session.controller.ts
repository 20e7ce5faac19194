import { type Session } from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Post, Req, Res } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { Access } from './access.js';
import { Anonymous } from './decorators.js';
import { sessionCookie } from './session-cookie.js';
import { LoginDto } from './session.dto.js';

/** The login of the console. */
@ApiTags('session')
@Controller('api/v1/session')
export class SessionController {
  constructor(private readonly access: Access) {}

  @Get()
  @Anonymous()
  read(@Req() { headers }: FastifyRequest): Promise<Session> {
    return this.access.sessionOf(headers);
  }

  @Post()
  @Anonymous()
  async logIn(
    @Body() login: LoginDto,
    @Req() { headers }: FastifyRequest,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<Session> {
    const cookie = await this.access.logIn(login, headers);
    reply.header('set-cookie', cookie);
    return this.access.sessionOf({ cookie });
  }

  @Delete()
  @HttpCode(204)
  @Anonymous()
  async logOut(
    @Req() { headers }: FastifyRequest,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<void> {
    // The browser forgets its session even if the store cannot end it.
    reply.header('set-cookie', sessionCookie(undefined, headers));
    await this.access.endSessions(headers);
  }
}
