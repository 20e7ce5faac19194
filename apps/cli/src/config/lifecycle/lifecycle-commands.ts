import {
  type CloneWarning,
  type DeletedObject,
  type Env,
  type EnvPolicy,
  isProductionName,
  type RemainingKeys,
} from '@conclave/center-api';
import {
  type CatalogueObject,
  type DocumentFormat,
  objectName,
  refText,
  tombstoneKey,
} from '@conclave/config-model';
import { exitCodes, UsageError } from '../../exit-codes.js';
import { tableLines } from '../../table.js';
import { counted, pathName } from '../base/changes.js';
import { requireApp, requireEnv } from '../base/known-names.js';
import { noteProductionMark } from '../base/production-notice.js';
import { type ConfigSession } from '../base/session.js';
import { sharedHistoryNotice } from './sharing-notice.js';
import { utcTime } from '../base/times.js';
import { namespaceOf, positiveInteger } from '../base/words.js';

type Kind = CatalogueObject['kind'];

interface Settings {
  readonly description?: string;
  readonly production?: boolean;
  readonly enforcePreflight?: boolean;
  readonly rollbackOnFailure?: boolean;
  readonly pauseOnWorseRequests?: boolean;
  readonly position?: string;
  readonly public?: boolean;
  readonly format?: DocumentFormat;
}

function objectOf(kind: Kind, name: string): CatalogueObject {
  if (name === '') throw new UsageError('the name is empty; nothing was changed');
  if (kind !== 'namespace') return kind === 'env' ? { kind, env: name } : { kind, app: name };
  const { app, namespace } = namespaceOf(name, '');
  return { kind, app, namespace };
}

export async function listEnvs(session: ConfigSession): Promise<void> {
  const { center } = session;
  const envs = await Promise.all(
    (await center.envs()).map(async (env): Promise<Env & Partial<EnvPolicy>> => {
      // The list also works without a quorum.
      const policy = await center.envPolicy(env.name).catch((error: Error) => {
        if (!session.isJson)
          session.terminal.tell(
            `warning: cannot read the rollback and pause settings of '${env.name}': ${error.message}`,
          );
      });
      return { ...env, ...policy };
    }),
  );
  const rows = envs.map(({ name, isProduction, description, rollbackOnFailure, pauseOnWorseRequests }) => [
    name,
    isProduction ? 'yes' : 'no',
    [
      description,
      rollbackOnFailure && '(rolls back on failure)',
      pauseOnWorseRequests === false && '(does not pause rollouts on worse requests)',
    ]
      .filter(Boolean)
      .join(' '),
  ]);
  session.show(envs, () => tableLines(['ENVIRONMENT', 'PRODUCTION', 'DESCRIPTION'], rows));
}

export async function listApps(session: ConfigSession): Promise<void> {
  const apps = await session.center.apps();
  const rows = apps.map(({ name, description = '' }) => [name, description]);
  session.show(apps, () => tableLines(['APP', 'DESCRIPTION'], rows));
}

export async function listNamespaces(session: ConfigSession, app: string | undefined): Promise<void> {
  await requireEnv(session, session.env);
  const found = await session.center.namespaces(session.env, app);
  // The list of apps omits another team's app, whose public namespaces the user can still list.
  if (found.length === 0) await requireApp(session, app);
  const rows = found.map((each) => [
    refText(each),
    each.format,
    each.isPublic ? 'public' : 'private',
    each.release ?? '-',
    each.description ?? '',
  ]);
  session.show(found, () =>
    tableLines(['NAMESPACE', 'FORMAT', 'VISIBILITY', 'RELEASE', 'DESCRIPTION'], rows),
  );
}

export async function listDeleted(session: ConfigSession): Promise<void> {
  const deleted = await session.center.lifecycle.deleted();
  const rows = deleted.map((each) => [
    each.object.kind,
    objectName(each.object),
    utcTime(each.deletedAt),
    each.deletedBy.name,
    purgeText(each),
  ]);
  session.show(deleted, () => tableLines(['KIND', 'NAME', 'DELETED (UTC)', 'BY', 'PURGE (UTC)'], rows));
}

function purgeText({ state, purgeAt = 0, suspension }: DeletedObject): string {
  if (suspension === undefined) return state === 'purging' ? 'in progress' : utcTime(purgeAt);
  const { at, env, app, instance, namespace } = suspension;
  const user =
    app === undefined ? 'another app' : `${[app, instance ?? namespace].filter(Boolean).join('/')} in ${env}`;
  return `suspended: used by ${user} at ${utcTime(at)}`;
}

export const create =
  (kind: Kind) =>
  async (
    session: ConfigSession,
    name: string,
    { description, production, format, public: isPublic }: Settings,
  ): Promise<void> => {
    const { center } = session;
    const object = objectOf(kind, name);
    const created =
      object.kind === 'namespace'
        ? await center.createNamespace(object.app, { name: object.namespace, description, format, isPublic })
        : object.kind === 'env'
          ? await center.createEnv({ name, description, isProduction: production })
          : await center.createApp({ name, description });
    session.show(created, () => [`created ${kind} ${name}`]);
    if ('isProduction' in created)
      noteProductionMark(session, { name, isProduction: created.isProduction === true });
  };

export const edit =
  (kind: Kind) =>
  async (session: ConfigSession, name: string, settings: Settings): Promise<void> => {
    const { description, production, position, enforcePreflight, public: isPublic } = settings;
    const { rollbackOnFailure, pauseOnWorseRequests } = settings;
    const changesPolicy = (rollbackOnFailure ?? pauseOnWorseRequests) !== undefined;
    const changesRow = [description, production, position, enforcePreflight, isPublic].some(
      (value) => value !== undefined,
    );
    if (!changesRow && !changesPolicy) {
      throw new UsageError(
        `no setting was given; nothing was changed; see: conclave config ${kind} edit --help`,
      );
    }
    const { center } = session;
    const object = objectOf(kind, name);
    const place = position === undefined ? undefined : Number(positiveInteger('--position', position));
    const changePolicy = async (): Promise<Partial<EnvPolicy>> =>
      changesPolicy ? center.changeEnvPolicy(name, { rollbackOnFailure, pauseOnWorseRequests }) : {};
    if (!changesRow)
      return session.show({ name, ...(await changePolicy()) }, () => [`updated ${kind} ${name}`]);
    const changed =
      object.kind === 'namespace'
        ? await center.changeNamespace(object.app, object.namespace, { description, isPublic })
        : object.kind === 'env'
          ? await center.lifecycle.changeEnv(name, {
              description,
              isProduction: production,
              position: place,
              enforcePreflight,
            })
          : await center.lifecycle.changeApp(name, { description });
    // An opt-out counts only in an environment that is marked as production, so the mark comes first.
    const policy = await changePolicy();
    session.show({ ...changed, ...policy }, () => [`updated ${kind} ${name}`]);
    if (isPublic === true) session.terminal.tell(sharedHistoryNotice);
  };

export const clone =
  (kind: Kind) =>
  async (
    session: ConfigSession,
    name: string,
    newName: string,
    { description, production, secrets }: Settings & { readonly secrets?: boolean },
  ): Promise<number> => {
    const target = objectOf(kind, newName);
    const names =
      target.kind === 'namespace' ? { name: target.namespace, app: target.app } : { name: newName };
    const result = await session.center.lifecycle.clone(
      objectOf(kind, name),
      { ...names, description, isProduction: production, secrets },
      (done, total) => {
        if (done < total) session.terminal.tell(`copied ${done} of ${total}`);
      },
    );
    const kept = result.skipped === 0 ? '' : `, ${result.skipped} already existed`;
    session.show(result, () => [
      `cloned ${kind} ${name} to ${newName}: ${counted(result.drafts, 'draft')}${kept}; nothing was released`,
      ...result.warnings.map(
        (warning) => `warning: ${refText(warning)} in ${warning.env} ${warningText(warning)}`,
      ),
      ...(kind === 'env' && result.warnings.some((warning) => warning.kind === 'encrypted')
        ? [
            `to copy the secrets of a namespace, run: conclave config promote NAMESPACE --env ${name} --to ${newName} --secrets`,
          ]
        : []),
    ]);
    if (kind === 'env')
      noteProductionMark(session, { name: newName, isProduction: production ?? isProductionName(newName) });
    const isIncomplete = result.warnings.some((warning) => warning.kind === 'not-copied');
    return isIncomplete ? exitCodes.failed : exitCodes.done;
  };

function warningText({ kind, base, paths = [] }: CloneWarning): string {
  switch (kind) {
    case 'link-removed':
      return `does not extend ${base}, which is private or deleted; add the values that it inherited`;
    case 'encrypted':
      return `has secrets that were not copied (${paths.map(pathName).join(', ')}); set their values before you release it`;
    case 'not-copied':
      return 'was not copied, because its release is unreadable or too large';
  }
}

export const remove =
  (kind: Kind) =>
  async (session: ConfigSession, name: string): Promise<void> => {
    const deleted = await session.center.lifecycle.delete(objectOf(kind, name));
    session.show(deleted, () =>
      deleted.state === 'purging'
        ? [`${kind} ${name} is already being purged`]
        : [
            `deleted ${kind} ${name}; it will be purged after ${purgeText(deleted)} UTC`,
            `to undo this, run: conclave config ${kind} restore ${/^[\w./%-]+$/.test(name) ? name : 'NAME'}`,
          ],
    );
  };

export const restore =
  (kind: Kind) =>
  async (session: ConfigSession, name: string): Promise<void> => {
    const object = objectOf(kind, name);
    const deleted = await session.center.lifecycle.deleted();
    const { purgedBases } = deleted.find((each) => tombstoneKey(each.object) === tombstoneKey(object)) ?? {};
    await session.center.lifecycle.restore(object);
    session.show({ object, purgedBases }, () => [`restored ${kind} ${name}`]);
    for (const link of purgedBases ?? []) {
      session.terminal.tell(
        `warning: ${refText(link)} in '${link.env}' extends ${link.base}, which was purged, so the values that it inherited ` +
          'are lost; set them in the namespace, or change its bases with `conclave config extend`',
      );
    }
  };

export const purge =
  (kind: Kind) =>
  async (session: ConfigSession, name: string): Promise<void> => {
    const object = objectOf(kind, name);
    const remaining = kind === 'app' ? await session.center.lifecycle.remainingKeys(name) : undefined;
    await session.center.lifecycle.purge(object);
    session.show({ object, remaining }, () => [
      `purged ${kind} ${name}; you can reuse the name`,
      ...(remaining === undefined ? [] : remainingLines(remaining)),
    ]);
  };

function remainingLines({ count, keys, prefixes }: RemainingKeys): readonly string[] {
  if (count === 0) return [];
  return [
    `kept ${counted(count, 'key')} that the app wrote, which the name's next owner can read:`,
    ...keys.map((key) => `  ${JSON.stringify(key)}`),
    ...(count > keys.length ? [`  and ${count - keys.length} more`] : []),
    'to delete them, run as root:',
    ...prefixes.map((prefix) => `  conclave del --prefix ${prefix}`),
  ];
}
