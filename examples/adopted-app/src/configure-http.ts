import { ConfigService } from '@nestjs/config';
import { type NestExpressApplication } from '@nestjs/platform-express';

export function configureHttp(app: NestExpressApplication): void {
  app.useBodyParser('json', { limit: app.get(ConfigService).getOrThrow<string>('BODY_LIMIT') });
}
