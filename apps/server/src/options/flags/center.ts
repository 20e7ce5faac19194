import { proxyBypassProblem, proxyUrlProblem } from '@conclave/center/member';
import { choice, type Flag, InvalidFlagValue, text, textList, wholeNumber } from '../flag.js';

function checked<T>(flag: Flag<T>, problemOf: (value: T) => string | undefined): Flag<T> {
  const parse = (given: string): T => {
    const value = flag.parse(given);
    const problem = given === '' ? undefined : problemOf(value);
    if (problem !== undefined) throw new InvalidFlagValue(problem);
    return value;
  };
  return { ...flag, parse };
}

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
    'File with the master keys for secrets, the same on every member. Only a single member without --backup-dir generates it. Snapshots do not contain it, so back it up separately.',
    { defaultNote: '<data-dir>/center/master.keys' },
  ),
  centerProxy: checked(
    {
      ...text(
        'center-proxy',
        '',
        'HTTP proxy for sign-in and webhooks, as `http://[name:password@]host:port` or `https://…`.',
      ),
      expects: 'a URL',
      isSecret: true,
    },
    proxyUrlProblem,
  ),
  centerProxyBypass: checked(
    textList(
      'center-proxy-bypass',
      '',
      'Hosts that the config center reaches without its proxy. A name includes its subdomains.',
    ),
    proxyBypassProblem,
  ),
} as const;
