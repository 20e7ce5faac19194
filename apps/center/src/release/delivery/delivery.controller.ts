import { Controller, Get, Param, Query, Res } from '@nestjs/common';
import { ApiHeader, ApiOperation, ApiResponse, ApiTags } from '@nestjs/swagger';
import { type FastifyReply } from 'fastify';
import { type FollowedLogin } from '../../platform/access/access.js';
import { configRequestOf } from './config-request.js';
import { ConfigQuery, type ResponseFormat } from './delivery.dto.js';
import { DeliveryService } from './delivery.service.js';
import { ForReaders, ReaderLogin } from './reader.guard.js';

const plainText = 'text/plain; charset=utf-8';
const contentTypes: Readonly<Record<ResponseFormat, string>> = {
  json: 'application/json; charset=utf-8',
  yaml: 'application/yaml; charset=utf-8',
  properties: plainText,
  dotenv: plainText,
  text: plainText,
};

@ApiTags('delivery')
@Controller('api/v1')
export class DeliveryController {
  constructor(private readonly delivery: DeliveryService) {}

  @Get('envs/:env/apps/:app/config')
  @ForReaders()
  @ApiOperation({
    summary: 'Read or long-poll the effective configuration with an app token',
    description:
      'The caller needs read permission on the keys of the namespaces and their bases. ' +
      'Send the token as Basic credentials, or as `Authorization: Bearer TOKEN`. Secrets stay encrypted.',
  })
  @ApiHeader({ name: 'If-None-Match', required: false, description: 'The ETag of an earlier response.' })
  @ApiResponse({
    status: 200,
    description: 'The configuration.',
    headers: { ETag: { description: 'A hash of the body.', schema: { type: 'string' } } },
    content: {
      'application/json': { schema: { type: 'object', additionalProperties: true } },
      'application/yaml': { schema: { type: 'string' } },
      'text/plain': { schema: { type: 'string' } },
    },
  })
  @ApiResponse({ status: 304, description: 'The configuration still matches `If-None-Match`.' })
  async read(
    @ReaderLogin() { principal, refresh }: FollowedLogin,
    @Param('env') env: string,
    @Param('app') app: string,
    @Query() query: ConfigQuery,
    @Res() reply: FastifyReply,
  ): Promise<void> {
    const request = configRequestOf(env, app, query, reply.request.headers['if-none-match']);
    const onClose = (listener: () => void): void =>
      reply.raw.destroyed ? listener() : void reply.raw.once('close', listener);
    const { format, body, hash, isModified } = await this.delivery.read(principal, request, {
      refresh,
      onClose,
    });
    // A text namespace may contain HTML, and this origin also serves the console.
    void reply.headers({
      etag: `"${hash}"`,
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
    });
    if (isModified) void reply.type(contentTypes[format]).send(body);
    else void reply.code(304).send();
  }
}
