export const jobPeriodMs = 2_000;

/** For the lock and the leadership. It is long enough for a busy machine, and a kill blocks them for this time. */
export const leaseTtl = '20s';
export const drain = '15s';
