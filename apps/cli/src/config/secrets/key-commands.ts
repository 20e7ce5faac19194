import {
  type AppKeys,
  type DataKeys,
  type KeyringStatus,
  type NamespaceName,
  type RevealedAppKey,
  type RotatedDataKey,
  type Rewrap,
} from '@conclave/center-api';
import { exitCodes, UsageError } from '../../exit-codes.js';
import { counted } from '../base/changes.js';
import { warnOfRequests } from '../base/open-requests.js';
import { pipedText } from './secret-commands.js';
import { type ConfigSession } from '../base/session.js';
import { namespaceOf } from '../base/words.js';

/** `conclave config keys list`: an app's keys, or the data keys of `app/namespace`. */
export async function listKeys(session: ConfigSession, owner: string): Promise<void> {
  const { center, env } = session;
  if (owner.includes('/'))
    return showDataKeys(session, await center.secrets.dataKeys(namespaceOf(owner, env)));
  showAppKeys(session, owner, await center.secrets.appKeys({ env, app: owner }));
}

/** `conclave config keys add`. It reads stdin, so that the key appears in no command line or shell history. */
export async function addKey(session: ConfigSession, app: string): Promise<void> {
  const { center, env, terminal } = session;
  const value = terminal.isInputTerminal
    ? await terminal.askSecret('CONCLAVE_SECRET_KEY: ')
    : await pipedText(terminal);
  if (value.trim() === '') throw new UsageError('the key is empty; nothing was changed; pipe it into stdin');
  showAppKeys(session, app, await center.secrets.addAppKey({ env, app }, value));
}

/** `conclave config keys show` */
export async function showKey(session: ConfigSession, app: string): Promise<void> {
  printAppKey(session, await session.center.secrets.revealAppKey({ env: session.env, app }));
}

/** `conclave config keys rotate` */
export async function rotateKey(session: ConfigSession, owner: string): Promise<void> {
  const { center, env } = session;
  if (owner.includes('/')) return rotateDataKey(session, owner, (name) => center.secrets.rotateDataKey(name));
  printAppKey(session, await center.secrets.rotateAppKey({ env, app: owner }));
  session.terminal.tell(
    `deploy it as the key in CONCLAVE_URL, or without one as CONCLAVE_SECRET_KEY; then run: conclave config keys retire ${owner} --env ${env}`,
  );
}

/** `conclave config keys retire` */
export async function retireKeys(
  session: ConfigSession,
  owner: string,
  { force = false, purgeReleases }: { readonly force?: boolean; readonly purgeReleases?: boolean },
): Promise<void> {
  const { center, env } = session;
  const outcome = owner.includes('/')
    ? await center.secrets.retireDataKeys(namespaceOf(owner, env), { purgeReleases })
    : await center.secrets.retireAppKeys({ env, app: owner }, { force });
  const { retired, purgedReleases: purged = [] } = outcome;
  const lines = [
    ...retired.map((id) => `retired  ${id}`),
    ...(purged.length === 0 ? [] : [`deleted  ${counted(purged.length, 'release')}: ${purged.join(', ')}`]),
  ];
  session.show(outcome, () =>
    lines.length === 0 ? [`nothing to retire: ${owner} has no earlier key`] : lines,
  );
}

/** `conclave config keys add-reader` */
export async function addReader(session: ConfigSession, ref: string, app: string): Promise<void> {
  showDataKeys(session, await session.center.secrets.addReader(namespaceOf(ref, session.env), app));
}

/** `conclave config keys remove-reader` */
export async function removeReader(session: ConfigSession, ref: string, app: string): Promise<void> {
  await rotateDataKey(session, ref, (name) => session.center.secrets.removeReader(name, app));
  session.terminal.tell(`${app} could read the present secrets, so change those credentials`);
}

/** `conclave config keyring status`. Returns the exit code. */
export async function keyringStatus(session: ConfigSession): Promise<number> {
  return showKeyring(session, await session.center.secrets.keyring());
}

/** `conclave config keyring rewrap`. Returns the exit code. */
export async function rewrap(session: ConfigSession, { to, force }: Rewrap): Promise<number> {
  session.terminal.tell('rewrapping the stored keys; if this is interrupted, run it again');
  const status = await session.center.secrets.rewrap({ to, force });
  for (const warning of status.warnings ?? []) session.terminal.tell(`warning: ${warning}`);
  return showKeyring(session, status);
}

function showKeyring(session: ConfigSession, status: KeyringStatus): number {
  const { file, available, needed, problem } = status;
  const stateOf = (id: string): string => {
    const use =
      id === needed[0] ? 'active' : needed.includes(id) ? 'needed until the rewrap is complete' : 'unused';
    return available.includes(id) ? use : `${use}, but missing`;
  };
  session.show(status, () => [
    `keyring  ${file ?? 'none'}`,
    ...[...new Set([...available, ...needed])].map((id) => `${id}  ${stateOf(id)}`),
    problem ??
      (needed.length === 0
        ? 'no secret has been set yet'
        : 'snapshots do not contain this file: back it up separately, or a restore loses the secrets'),
  ]);
  return problem === undefined ? exitCodes.done : exitCodes.failed;
}

function printAppKey(session: ConfigSession, key: RevealedAppKey): void {
  session.show(key, () => [key.value]);
}

function showAppKeys(session: ConfigSession, app: string, listed: AppKeys): void {
  const { keys, missing = [] } = listed;
  const use = (instances: number): string => `on ${instances} of ${counted(listed.instances, 'instance')}`;
  session.show(listed, () => [
    ...(keys.length === 0 ? [`${app} has no key in '${session.env}'`] : []),
    ...keys.map(
      ({ id, createdAt, instances }) => `${id}  ${new Date(createdAt).toISOString()}  ${use(instances)}`,
    ),
    ...missing.map(({ id, instances }) => `${id}  ${'not in the store'.padEnd(24)}  ${use(instances)}`),
  ]);
  if (missing.length === 0) return;
  session.terminal.tell(
    'warning: new instances cannot decrypt secrets with a key that is not in the store; deploy a stored key, or, ' +
      `if a restore lost the key, pipe it into: conclave config keys add ${app} --env ${session.env}`,
  );
}

function showDataKeys(session: ConfigSession, listed: DataKeys): void {
  session.show(listed, () => [
    ...listed.keys.map(({ id, createdAt }) => `${id}  ${new Date(createdAt).toISOString()}`),
    listed.keys.length === 0 ? 'no data key yet' : `other readers: ${listed.readers.join(', ') || 'none'}`,
  ]);
}

async function rotateDataKey(
  session: ConfigSession,
  ref: string,
  rotate: (name: NamespaceName) => Promise<RotatedDataKey>,
): Promise<void> {
  const { env } = session;
  const name = namespaceOf(ref, env);
  await warnOfRequests(session, [name]);
  const rotated = await rotate(name);
  session.show(rotated, () => [
    `rotated  ${ref} in '${env}' to ${rotated.id}; ${counted(rotated.reencrypted, 'secret')} encrypted again in the draft`,
    ...(rotated.reencrypted === 0 ? [] : [`to release it: conclave config release ${ref} --env ${env}`]),
  ]);
}
