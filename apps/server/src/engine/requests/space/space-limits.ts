/** The fractions of the quota up to which app tokens may write. The rest is for the config center and other users. */
export const spaceLimits = { heavyApps: 0.9, lightApps: 0.95, allowance: 0.96 } as const;
/** An app or a prefix below this fraction of the quota is never heavy. */
export const heavyFrom = 0.05;

/** The approximate size of a log row without its KeyValue, including its entry in the file's tree. */
export const rowOverheadBytes = 32;
export const leaseBytes = 64;
/** The overhead that etcd adds to key and value when it estimates the cost of a put. */
export const putOverheadBytes = 256;
