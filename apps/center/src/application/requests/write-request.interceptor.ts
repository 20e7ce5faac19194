import { CenterError, requestIdHeader, type RequestOutcome } from '@conclave/center-api';
import { type CallHandler, type ExecutionContext, Injectable, type NestInterceptor } from '@nestjs/common';
import { from, lastValueFrom, type Observable } from 'rxjs';
import { type AuthenticatedRequest } from '../../platform/access/decorators.js';
import { receiptKey, requestProgress, type RequestProgress } from '../../platform/store/request-receipts.js';
import { classify, storeFailure } from '../../platform/store/store-errors.js';
import { failureBody, failureOf } from '../failures.js';
import { RecentResponses } from './recent-responses.js';
import { requestIdPattern } from './request-outcome.dto.js';

/** Tracks what each write request commits, and keeps its response for a client that loses it. */
@Injectable()
export class WriteRequestInterceptor implements NestInterceptor {
  constructor(private readonly responses: RecentResponses) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const request = context.switchToHttp().getRequest<AuthenticatedRequest>();
    if (request.method === 'GET' || request.method === 'HEAD') return next.handle();
    const key = this.keyOf(request);
    const progress: RequestProgress = { key, actions: [], hasWritten: false, isOver: false };
    const response = requestProgress
      .run(progress, () => lastValueFrom<unknown>(next.handle()))
      .catch((error: unknown) => {
        throw progress.hasWritten ? afterWriting(error, progress) : error;
      })
      .finally(() => (progress.isOver = true));
    if (key !== undefined) void this.responses.keep(key, outcomeOf(response));
    return from(response);
  }

  private keyOf({ headers, principal }: AuthenticatedRequest): string | undefined {
    const id = headers[requestIdHeader];
    if (id === undefined) return undefined;
    if (typeof id !== 'string' || !requestIdPattern.test(id)) {
      const message = `${requestIdHeader} must have 16 to 64 letters, digits, '-' or '_'; nothing was changed`;
      throw new CenterError({ code: 'invalid', message, field: requestIdHeader });
    }
    const key = receiptKey(principal?.user, id);
    if (this.responses.get(key) === undefined) return key;
    // A proxy may have repeated the request after it lost the first response.
    const message = `a request with this ID has already arrived; get its outcome from POST /api/v1/requests/${id}/outcome`;
    throw new CenterError({ code: 'unknown-outcome', message });
  }
}

function outcomeOf(response: Promise<unknown>): Promise<RequestOutcome> {
  return response.then(
    (body) => ({ state: 'succeeded', body: body === undefined ? '' : JSON.stringify(body) }),
    (error: unknown) => ({ state: 'failed', failure: failureBody(failureOf(error)) }),
  );
}

/** An error of the store says that nothing was changed, which is false after an earlier commit of the request. */
function afterWriting(error: unknown, { actions }: RequestProgress): unknown {
  const recorded = [...new Set(actions.map(({ action }) => action))].join(', ');
  const effect = `the request may be only partly applied${recorded === '' ? '' : ` (audited: ${recorded})`}`;
  if (classify(error) !== 'transient' || failureOf(error).code === 'conflict')
    return storeFailure(error, effect) ?? error;
  const message = `the store became unavailable; ${effect}; check its result before you retry`;
  return new CenterError({ code: 'unknown-outcome', message }, { cause: error });
}
