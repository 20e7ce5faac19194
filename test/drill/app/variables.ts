/** The reference application reads these on each use. */
export const liveVariables = [
  'JWT_AUDIENCE',
  'MAINTENANCE',
  'NOTES_PAGE_SIZE',
  'NOTES_RETENTION_DAYS',
  'RATE_LIMIT_PER_MINUTE',
  'SEARCH_LANGUAGE',
  'SPAM_PATTERN',
  'TRANSLATOR_TIMEOUT_MS',
  'TRANSLATOR_URL',
] as const;

/** The variables that rollouts and direct releases change. Those that are not live need a restart. */
export const rolloutVariables = [...liveVariables, 'BODY_LIMIT', 'DB_POOL_SIZE'] as const;

export type RolloutVariable = (typeof rolloutVariables)[number];

/** It responds with the values that a process runs. */
export const variablesPath = '/settings/variables';
