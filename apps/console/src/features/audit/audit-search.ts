import { type AuditAction, auditActions, type AuditQuery } from '@conclave/center-api';

/** The query parameters of the page. */
export interface AuditSearch {
  readonly by?: string;
  readonly app?: string;
  /** A part of a changed path. */
  readonly changed?: string;
  readonly action?: AuditAction;
  /** A time as `2026-03-01T14:05Z`, so that the address means the same in every time zone. */
  readonly since?: string;
  readonly until?: string;
}

export function auditSearch(given: Record<string, unknown>): AuditSearch {
  const action = auditActions.find((each) => each === given['action']);
  return {
    ...textsOf(given),
    ...(action === undefined ? {} : { action }),
    ...timesOf(given),
  };
}

function textsOf(given: Record<string, unknown>): Pick<AuditSearch, 'by' | 'app' | 'changed'> {
  const found = (['by', 'app', 'changed'] as const).flatMap((field) => {
    const text = given[field];
    // The router parses `changed=5` as a number.
    return text === undefined || text === '' ? [] : [[field, String(text as string)]];
  });
  return Object.fromEntries(found) as Pick<AuditSearch, 'by' | 'app' | 'changed'>;
}

function timesOf(given: Record<string, unknown>): Pick<AuditSearch, 'since' | 'until'> {
  const found = (['since', 'until'] as const).flatMap((field) => {
    const at = Date.parse(String(given[field] as string));
    return Number.isNaN(at) ? [] : [[field, minuteOf(at)]];
  });
  return Object.fromEntries(found) as Pick<AuditSearch, 'since' | 'until'>;
}

/** Formats a time as `2026-03-01T14:05Z`. */
export function minuteOf(at: number): string {
  return `${new Date(at).toISOString().slice(0, 16)}Z`;
}

export function auditQuery(env: string | undefined, { since, until, ...rest }: AuditSearch): AuditQuery {
  return {
    ...(env === undefined ? {} : { env }),
    ...rest,
    ...(since === undefined ? {} : { since: Date.parse(since) }),
    ...(until === undefined ? {} : { until: Date.parse(until) }),
  };
}
