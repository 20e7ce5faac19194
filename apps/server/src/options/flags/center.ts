import { choice, text, wholeNumber } from '../flag.js';

/** Options for the config center that a member runs. */
export const centerFlags = {
  center: choice(
    'center',
    'on',
    ['on', 'off'],
    'Serve the config center at /console and /api. It starts on demand.',
  ),
  centerReleases: wholeNumber(
    'center-releases',
    100,
    { min: 1, max: 100_000, unit: 'releases' },
    'Number of releases to retain per namespace, in addition to the current one.',
  ),
  centerAuditDays: wholeNumber(
    'center-audit-days',
    90,
    { min: 1, max: 36_500, unit: 'days' },
    'Retention period of the audit log.',
  ),
  centerDatabase: text(
    'center-database',
    '',
    'Index database for search and the audit log: a file path or a `postgres://…` URL. It is rebuilt from the store if missing.',
    { defaultNote: 'a file in the data directory' },
  ),
  centerKeyring: text(
    'center-keyring',
    '',
    'File with the master keys for secrets, the same on every member. Only a single member generates it. Snapshots do not contain it, so back it up separately.',
    { defaultNote: '<data-dir>/center/master.keys' },
  ),
} as const;
