import { defaultRetentionVariable } from './default-retention.js';
import { etcdOnlyFlag } from './etcd-only.js';
import { environmentSuffix, flagTable, knownFlags, type OptionName, optionNames } from './flag-table.js';
import { securityFlags } from './flags/security.js';
import { emptySource, type Given, type Source } from './given.js';
import { nearest } from '@conclave/config-model';

export type Environment = Readonly<Record<string, string | undefined>>;

const prefixes = ['CONCLAVE_', 'ETCD_'] as const;

/**
 * Reads `CONCLAVE_<FLAG>` and `ETCD_<FLAG>`. An empty variable counts as absent. Both may be set if they are
 * equal. A variable that resembles a flag is an error. Others with these prefixes are only noted, because
 * orchestrators and other programs put their own into the same environment.
 */
export function readEnvironment(env: Environment): Source {
  const source = emptySource();
  for (const option of optionNames) readOption(option, env, source);
  for (const name of Object.keys(env)) checkOther(name, env[name], source);
  return source;
}

function readOption(option: OptionName, env: Environment, source: Source): void {
  const flag = flagTable[option];
  for (const spelling of [flag.flag, ...flag.aliases]) {
    for (const prefix of prefixes) {
      const subject = prefix + environmentSuffix(spelling);
      const text = env[subject];
      if (option === 'port' && !isOwnPort(subject, text)) continue;
      if (text !== undefined && text !== '') addOne({ option, subject, text }, source);
    }
  }
}

/**
 * True for a port that was meant for this member. etcd has no such flag. But Kubernetes puts the address of a
 * service named `conclave` into every container as `CONCLAVE_PORT=tcp://10.0.0.1:2379`, which must be
 * ignored.
 */
function isOwnPort(subject: string, text: string | undefined): boolean {
  return subject === 'CONCLAVE_PORT' && text?.includes('://') === false;
}

function addOne(entry: Given, source: Source): void {
  const earlier = source.given.get(entry.option);
  if (earlier === undefined) {
    source.given.set(entry.option, entry);
  } else if (earlier.text !== entry.text) {
    const problem = `conflicts with ${earlier.subject}, which is "${earlier.text}"; unset one or set both to the same value`;
    source.mistakes.push({ subject: entry.subject, given: entry.text, problem });
  }
}

const knownVariables: ReadonlySet<string> = new Set(knownFlags.map(environmentSuffix));

/** Variables that are not flags. Those of the CLI are often set in the shell that also starts a member. */
const otherVariables: ReadonlySet<string> = new Set([
  defaultRetentionVariable,
  ...['URL', 'CENTER_URL', 'ENV', 'AUTHOR', 'CONTEXT', 'ID_TOKEN'].map((name) => `CONCLAVE_${name}`),
  ...['ENDPOINTS', 'USER', 'PASSWORD', 'TOKEN', 'CACERT', 'CERT', 'KEY'].map((name) => `CONCLAVE_${name}`),
]);

/** The variables that Kubernetes sets in every container for each Service of its namespace. */
function isServiceLink(name: string, text: string): boolean {
  if (name.endsWith('_PORT') && text.includes('://')) return true;
  return /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT_\d+_(?:TCP|UDP|SCTP)(?:_[A-Z]+)?)$/.test(name);
}

/** The flag that a name misspells, or the security flag that it extends, as `require-authentication` does. */
function intendedFlag(name: string): string | undefined {
  return (
    nearest(name, knownFlags) ?? Object.values(securityFlags).find(({ flag }) => name.startsWith(flag))?.flag
  );
}

function checkOther(name: string, text: string | undefined, source: Source): void {
  const prefix = prefixes.find((candidate) => name.startsWith(candidate));
  if (prefix === undefined || text === undefined || text === '') return;
  const suffix = name.slice(prefix.length);
  if (knownVariables.has(suffix) || otherVariables.has(name) || isServiceLink(name, text)) return;
  const flag = suffix.toLowerCase().replaceAll('_', '-');
  const etcdOnly = etcdOnlyFlag(flag);
  if (etcdOnly !== undefined) {
    source.givenToEtcd.set(flag, { flag: etcdOnly, subject: name, text });
    return;
  }
  const intended = intendedFlag(flag);
  if (intended === undefined) {
    source.notices.push({ level: 'warn', text: `unrecognized environment variable ${name} is ignored` });
    return;
  }
  const problem = `unknown variable; rename it to ${prefix}${environmentSuffix(intended)}, or unset it`;
  source.mistakes.push({ subject: name, given: undefined, problem });
}
