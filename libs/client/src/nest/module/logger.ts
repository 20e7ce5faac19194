import { Logger } from '@nestjs/common';
import { type ClientWarning } from '../../base/host.js';

export const logger = new Logger('Conclave');

export const toLog = ({ message, code }: ClientWarning): void => logger.warn(`${message} (${code})`);
