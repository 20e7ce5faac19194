import { RouteConfig } from '@nestjs/platform-fastify';

declare module 'fastify' {
  interface FastifyContextConfig {
    readonly isCompressible?: boolean;
  }
}

/**
 * Allows the compression of a route's responses. Never use it on a route that decrypts a secret or returns
 * credentials, because the length of a compressed response discloses parts of its content.
 */
export function Compressible(): MethodDecorator {
  return RouteConfig({ isCompressible: true });
}
