import { CenterError } from '@conclave/center-api';
import {
  ConfigModelError,
  type DocumentText,
  type FoundSecret,
  parseStored,
  plainPath,
  secretAssignmentsIn,
} from '@conclave/config-model';

/**
 * A text that cannot be parsed has no paths. It probably replaces a secret if it has the name without the ciphertext,
 * unless the previous text already did.
 *
 * @param nearby the secrets of bases and rollouts. The error omits their paths, because a base can be private.
 */
export function checkInvalidText(
  before: DocumentText,
  next: DocumentText,
  own: readonly FoundSecret[],
  nearby: readonly FoundSecret[],
): void {
  const [wasReplaced, isReplaced] = [replacementTest(before.content), replacementTest(next.content)];
  const replaced = [...own, ...nearby].find((secret) => isReplaced(secret) && !wasReplaced(secret));
  if (replaced === undefined) return;
  const place = own.includes(replaced) ? `at '${replaced.path}'` : `named '${nameOf(replaced)}'`;
  const message = `the text has a syntax error, so a new value for the secret ${place} cannot be encrypted; nothing was saved; correct the syntax first`;
  throw new CenterError({ code: 'invalid', message, field: 'content' });
}

/** A syntax error must not let a new secret into the store, whose log and backups would keep it. */
export function checkNoNewAssignments(next: DocumentText, stored: readonly DocumentText[]): void {
  const known = new Set(stored.flatMap(({ content }) => [...secretAssignmentsIn(content)]));
  const [name] = secretAssignmentsIn(next.content).difference(known);
  if (name === undefined) return;
  const message = `the text has a syntax error${placeOfError(next)}, and '${name}' looks like a secret, which cannot be encrypted there; nothing was saved; correct the syntax first`;
  throw new CenterError({ code: 'invalid', message, field: 'content' });
}

/** Gives only the line, because the parser's own message may quote a secret. */
function placeOfError({ format, content }: DocumentText): string {
  try {
    parseStored(format, content);
  } catch (error) {
    if (error instanceof ConfigModelError && error.position !== undefined)
      return ` in line ${error.position.line}`;
  }
  return '';
}

/** Returns a test of whether a text has a secret's name without its ciphertext. */
function replacementTest(content: string): (secret: FoundSecret) => boolean {
  const names = new Set(content.split(/[\s"':=.,{}[\]]+/));
  // Properties may escape the colons of the prefix.
  return (secret) => names.has(nameOf(secret)) && !content.includes(secret.text.split(':').at(-1)!);
}

function nameOf({ path }: FoundSecret): string {
  return plainPath(path).split('.').at(-1)!;
}
