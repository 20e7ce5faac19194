import { type NamespaceName, type SavedSecrets, type SecretValue } from '@conclave/center-api';
import { ConfigModelError, decodeText } from '@conclave/config-model';
import { UsageError } from '../../exit-codes.js';
import { type InteractiveTerminal } from '../../terminal.js';
import { counted } from '../base/changes.js';
import { warnOfRequests } from '../base/open-requests.js';
import { type ConfigSession } from '../base/session.js';
import { namespaceOf, positiveInteger } from '../base/words.js';

/** Reads a secret from stdin, so that it appears in no command line or shell history. */
export async function readSecret(terminal: InteractiveTerminal, path: string): Promise<SecretValue> {
  if (path.includes('=')) {
    throw new UsageError(
      '--secret takes only a path, and reads the value from stdin; nothing was changed; remove the value from your shell history',
    );
  }
  const text = terminal.isInputTerminal
    ? await terminal.askSecret(`Value of ${path}: `)
    : await pipedText(terminal);
  // `echo` adds a line break to a password, but that of a PEM file belongs to it.
  const value = text.replace(/^([^\r\n]*)\r?\n$/, '$1');
  if (value === '')
    throw new UsageError(`the secret for '${path}' is empty; nothing was changed; pipe it into stdin`);
  return { path, value };
}

export async function pipedText(terminal: InteractiveTerminal): Promise<string> {
  try {
    return decodeText(await terminal.readInput()).replace(/^\uFEFF/, '');
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    throw new UsageError('the secret is not text; nothing was changed; encode binary data in base64 first');
  }
}

/** Sets secrets, and advises on cleartext that was released before. */
export async function saveSecrets(
  session: ConfigSession,
  ref: string,
  secrets: readonly SecretValue[],
): Promise<SavedSecrets['draft']> {
  await warnOfRequests(session, [nameOf(session, ref)]);
  const { draft, wasReleasedInCleartext } = await session.center.secrets.set(nameOf(session, ref), secrets);
  if (wasReleasedInCleartext) {
    session.terminal.tell(
      'warning: the cleartext was released, so logs, backups and caches keep it; change the credential',
    );
    session.terminal.tell(
      `after the next release, delete the releases that contain it: conclave config secret purge ${ref} --env ${session.env}`,
    );
  }
  return draft;
}

/** `conclave config secret encrypt` */
export async function encrypt(session: ConfigSession, ref: string, paths: readonly string[]): Promise<void> {
  const draft = await saveSecrets(
    session,
    ref,
    paths.map((path) => ({ path })),
  );
  session.show(draft, () => [
    `drafted  ${ref} in '${session.env}': ${counted(draft.changes.length, 'change')} to release`,
  ]);
}

/** `conclave config secret reveal` */
export async function reveal(
  session: ConfigSession,
  ref: string,
  path: string,
  { draft, release }: { readonly draft?: boolean; readonly release?: string },
): Promise<void> {
  const from = draft === true ? 'draft' : release && positiveInteger('--release', release);
  const revealed = await session.center.secrets.reveal(nameOf(session, ref), { path, from });
  session.showDocument(revealed, revealed.value.replace(/\n$/, ''));
}

/** `conclave config secret purge` */
export async function purge(
  session: ConfigSession,
  ref: string,
  { dryRun = false }: { readonly dryRun?: boolean },
): Promise<void> {
  const purged = await session.center.secrets.purgeCleartext(nameOf(session, ref), { dryRun });
  const { releases, paths } = purged;
  session.show(purged, () => [
    releases.length === 0
      ? `nothing to purge: no release of ${ref} has cleartext where the current release has a secret`
      : `${dryRun ? 'would delete' : 'deleted'}  ${counted(releases.length, 'release')} of ${ref} with cleartext at ${paths.join(', ')}: ${releases.join(', ')}`,
  ]);
}

function nameOf({ env }: ConfigSession, ref: string): NamespaceName {
  return namespaceOf(ref, env);
}
