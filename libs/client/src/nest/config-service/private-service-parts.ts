import { requirePrivateParts } from '../../base/private-parts.js';
import { type ConfigServiceLike } from './service-hooks.js';

export const nestConfig = '@nestjs/config';

type ServiceClass = new (shared: object) => ConfigServiceLike;

/** @throws InvalidArgumentError if the services of an application cannot be recognized. */
export function requireSharedObject(ConfigService: ServiceClass): void {
  const shared = {};
  const missing = new ConfigService(shared).internalConfig === shared ? [] : ['internalConfig'];
  requirePrivateParts(nestConfig, missing, 'ConfigService would not show released values');
}
