import { type Session, type User } from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Post, Put, Req, Res } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { ChangePasswordDto, CreateUserDto, GrantRoleDto, ResetPasswordDto, RoleDto } from './users.dto.js';
import { UsersService } from './users.service.js';

/** Users, their roles and their passwords. */
@ApiTags('users')
@Controller('api/v1')
export class UsersController {
  constructor(private readonly service: UsersService) {}

  @Get('users')
  list(@Caller() principal: Principal): Promise<readonly User[]> {
    return this.service.list(principal);
  }

  @Post('users')
  create(@Author() principal: Principal, @Body() user: CreateUserDto): Promise<User> {
    return this.service.create(principal, user);
  }

  @Delete('users/:name')
  @HttpCode(204)
  delete(@Author() principal: Principal, @Param('name') name: string): Promise<void> {
    return this.service.delete(principal, name);
  }

  @Delete('users/:name/block')
  unblock(@Author() principal: Principal, @Param('name') name: string): Promise<User> {
    return this.service.unblock(principal, name);
  }

  @Post('users/:name/roles')
  @HttpCode(200)
  grantRole(
    @Author() principal: Principal,
    @Param('name') name: string,
    @Body() { role, allowUnknown }: GrantRoleDto,
  ): Promise<User> {
    return this.service.grantRole(principal, name, role, { allowUnknown });
  }

  /** The role is in the body because it contains slashes, which some proxies decode. */
  @Delete('users/:name/roles')
  revokeRole(
    @Author() principal: Principal,
    @Param('name') name: string,
    @Body() { role }: RoleDto,
  ): Promise<User> {
    return this.service.revokeRole(principal, name, role);
  }

  @Put('users/:name/password')
  @HttpCode(204)
  resetPassword(
    @Author() principal: Principal,
    @Param('name') name: string,
    @Body() { password }: ResetPasswordDto,
  ): Promise<void> {
    return this.service.resetPassword(principal, name, password);
  }

  /** The change ends all sessions of the user, so the response starts a new one. */
  @Put('session/password')
  async changeOwnPassword(
    @Caller() principal: Principal,
    @Body() change: ChangePasswordDto,
    @Req() { headers }: FastifyRequest,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<Session> {
    reply.header('set-cookie', await this.service.changeOwnPassword(principal, change, headers));
    return principal.session;
  }
}
