import { type Failure, failureStatus } from '@conclave/center-api';
import { type ArgumentsHost, Catch, type ExceptionFilter, HttpException } from '@nestjs/common';
import { type FastifyReply } from 'fastify';
import { DefectLog } from '../platform/runtime/runtime.js';
import { bodyTooLarge, discardBody } from './body-limit.js';
import { failureBody, failureOf } from './failures.js';

/** Converts every error into the format of the API. */
@Catch()
export class FailureFilter implements ExceptionFilter {
  constructor(private readonly defects: DefectLog) {}

  catch(error: unknown, host: ArgumentsHost): void {
    const reply = host.switchToHttp().getResponse<FastifyReply>();
    if (error instanceof HttpException && error.getStatus() === 413) {
      const failure: Failure = { code: 'invalid', message: bodyTooLarge };
      void discardBody(reply.request.raw).then(() => void reply.code(413).send(failure));
      return;
    }
    if (error instanceof HttpException) {
      // Nest itself throws these errors: unknown routes and malformed JSON.
      const status = error.getStatus();
      const failure: Failure = { code: status === 404 ? 'not-found' : 'invalid', message: error.message };
      void reply.code(status).send(failure);
      return;
    }
    const failure = failureBody(failureOf(error));
    if (failure.code === 'defect') this.defects.report(error);
    void reply.code(failureStatus[failure.code]).send(failure);
  }
}
