import { Logger } from '@nestjs/common';
import { type ClientWarning } from '../../base/host.js';
import { isPrintedByPreload } from '../../config/model/preloaded.js';

export const logger = new Logger('Conclave');

export function toLog(warning: ClientWarning): void {
  if (!isPrintedByPreload(warning)) logger.warn(`${warning.message} (${warning.code})`);
}
