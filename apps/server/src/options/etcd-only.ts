import { type EtcdOnlyFlag, etcdOnlyFlags } from './flags/etcd-only.js';
import { type Notice } from './given.js';
import { type Mistake } from './options-error.js';

const byName: ReadonlyMap<string, EtcdOnlyFlag> = new Map(
  etcdOnlyFlags.flatMap((flag) => flag.names.map((name) => [name, flag] as const)),
);

/** The names of all flags that only etcd has. */
export const etcdOnlyNames: readonly string[] = [...byName.keys()];

/**
 * Finds a flag that only etcd has. Undefined when it is also an option here, or when etcd does not have it
 * either.
 */
export function etcdOnlyFlag(name: string): EtcdOnlyFlag | undefined {
  return byName.get(name);
}

/** The value for such a flag, and where it was given. */
export interface GivenToEtcd {
  readonly flag: EtcdOnlyFlag;
  readonly subject: string;
  readonly text: string;
}

/** Judges these values. Some are refused; for the others a notice says that they have no effect. */
export function judgeEtcdOnly(given: Iterable<GivenToEtcd>): { notices: Notice[]; mistakes: Mistake[] } {
  const notices: Notice[] = [];
  const mistakes: Mistake[] = [];
  const idle: string[] = [];
  for (const { flag, subject, text } of given) {
    if (asksForNothing(flag, text)) idle.push(subject);
    else if (flag.otherwise === 'refused') mistakes.push({ subject, given: text, problem: flag.reason });
    else notices.push({ level: 'info', text: `${subject} is accepted but has no effect: ${flag.reason}` });
  }
  if (idle.length > 0) {
    notices.push({
      level: 'info',
      text: `these etcd options have default or empty values and are ignored: ${idle.join(', ')}`,
    });
  }
  return { notices, mistakes };
}

function asksForNothing({ isToggle, idle }: EtcdOnlyFlag, text: string): boolean {
  if (text === '' || text === idle) return true;
  return isToggle && (idle === 'true' ? /^(1|t|true)$/i : /^(0|f|false)$/i).test(text);
}
