import { type InstanceOutcome } from '@conclave/config-model';

const causes: Readonly<Record<string, string>> = {
  handler: 'a change handler is running',
  resource: 'a resource is being rebuilt',
  job: 'a job that worked before has failed once',
  restart: 'it is restarting',
  start: 'the application is starting',
  stop: 'the application is stopping',
  'health-check': 'it awaits a health check',
  'restart-needed': 'keys that have changed since the start apply only at a restart',
  unused: 'the application does not read the changed keys',
  unchecked: 'no change handler, resource, job, restart or health check has tested it',
  'held-back': 'the instance rejects another release of the same configuration',
  gray: 'the instance runs a trial or rollout',
  unhealthy: 'the application was already unhealthy',
};

/** A later center may send a cause that has no text here. */
export function causeText(cause: string): string {
  return Object.hasOwn(causes, cause) ? causes[cause]! : cause;
}

/** The reason of a failure, or what an instance waits for. */
export function outcomeDetail({ state, cause, reason }: InstanceOutcome): string | undefined {
  if (state !== 'failed') return reason ?? (cause && causeText(cause));
  return cause === 'health-check' ? `it failed three health checks in a row (${reason})` : reason;
}

export function startupReadText(paths: string): string {
  return `read during startup: ${paths}; code that kept the earlier value needs a restart`;
}
