import { type Failure, type RequestOutcome } from '@conclave/center-api';
import { type Response } from '../isolation/world.js';
import { auditOf, difference, type Effect, surplus } from './effect.js';
import { type Fault } from './faults.js';

/** A response, and everything that has changed since the saved state. */
export interface Result {
  readonly response: Response;
  readonly effect: Effect;
}

export interface Observed extends Result {
  readonly defects: readonly unknown[];
  /** What this center and another one report for the request's ID. Empty without an ID. */
  readonly outcomes: readonly RequestOutcome[];
  /** The same request again, without a fault. Only after a definite error. */
  readonly repeated?: Result;
}

export function failureOf({ status, body }: Response): Partial<Failure> | undefined {
  return status < 400 ? undefined : (body ?? {});
}

/** An error is definite unless it warns that the request, or a part of it, may have been applied. */
export function isDefinite(response: Response): boolean {
  const failure = failureOf(response);
  if (failure === undefined || failure.code === 'unknown-outcome') return false;
  return !failure.message?.includes('partly applied');
}

/** A control can end with an error too: a release that needs approval is denied, and leaves a request. */
export function isLikeControl(response: Response, control: Response): boolean {
  return response.status === control.status && failureOf(response)?.reason === failureOf(control)?.reason;
}

/** The rules that a request broke under a fault. */
export function violationsOf(observed: Observed, faultFree: Result, fault: Fault): string[] {
  const { response, effect, defects, outcomes, repeated } = observed;
  const control = fault.result === 'NoSpace' ? withLocalSession(faultFree, effect) : faultFree;
  const changes = difference(effect, []);
  const repeats = repeatedAudit(repeated ?? observed, control);
  const isSuccess = response.status < 400 || isLikeControl(response, control.response);
  return [
    ...defects.map((defect) => `it logged an internal error: ${String(defect)}`),
    ...(isSuccess
      ? found('it succeeded, but differs from the control', difference(effect, control.effect))
      : errorViolations(response, changes)),
    ...found('an audit entry occurs more often than in the control', difference(repeats, [])),
    ...(outcomes.some(({ state }) => state === 'not-applied')
      ? found(
          'its outcome is not-applied, but it had an effect',
          difference(
            effect.filter((line) => !isSession(line)),
            [],
          ),
        )
      : []),
    ...(repeated === undefined ? [] : repetitionViolations(repeated, faultFree)),
  ];
}

/** A new session is no lasting effect: its ID is lost with the response. */
function isSession(line: string): boolean {
  return line.startsWith('+ /conclave/sessions/');
}

/** While the store is full, the center keeps a new session in memory, so that users can still log in. */
function withLocalSession(control: Result, effect: Effect): Result {
  if (effect.some(isSession)) return control;
  return { ...control, effect: control.effect.filter((line) => !isSession(line)) };
}

/** The center ends a trial whose start has an unknown outcome, and audits that end once. */
function repeatedAudit({ response, effect }: Result, control: Result): Effect {
  const extra = surplus(auditOf(effect), auditOf(control.effect));
  const isUnknown = failureOf(response)?.code === 'unknown-outcome';
  const ending = extra.findIndex((line) => isUnknown && /"trial-ended".*"reason":"lost"/.test(line));
  return extra.filter((_, at) => at !== ending);
}

function errorViolations(response: Response, changes: string): string[] {
  const { code, message = '' } = failureOf(response)!;
  if (code === undefined || code === 'defect' || message === '') return ['its error is not clear'];
  return /nothing was \w+ed/.test(message) ? found('it reports that nothing was changed', changes) : [];
}

function repetitionViolations({ response, effect }: Result, control: Result): string[] {
  if (!isLikeControl(response, control.response))
    return [`its error was definite, but repeating it failed: ${JSON.stringify(response.body)}`];
  const differences = difference(effect, control.effect);
  return found(
    'its error was definite, but after repeating it the result differs from the control',
    differences,
  );
}

function found(rule: string, lines: string): string[] {
  return lines === '' ? [] : [`${rule}:${lines}`];
}
