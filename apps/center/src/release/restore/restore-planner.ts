import { createHash } from 'node:crypto';
import { type AppPath, CenterError, type RestoreOutcome, type RestoreTarget } from '@conclave/center-api';
import { byteLength, formatRef, plainPath } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { ConfigHistories } from '../../activity/history/config-histories.js';
import { type ConfigHistory, historyTooShort } from '../../activity/history/config-history.js';
import { type Moment } from '../../pipeline/changes/release-chain.js';
import { type AppId } from '../../fleet/declared/declared-builds.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { Masking } from '../../pipeline/changes/masking.js';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { ReadSet } from '../../pipeline/publishing/read-set.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { settingChanges } from '../../platform/namespace/inheritance.js';
import { isPublic, isSharedWith, type RoleHolder } from '../../platform/namespace/sharing.js';
import {
  currentVersion,
  readNamespace,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { type RestoredNamespace, RestoredState } from './restored-state.js';

export interface RestorePlan extends Pick<RestoreOutcome, 'state' | 'overrides' | 'notRestored'> {
  readonly history: ConfigHistory;
  readonly moment: Moment;
  /** The namespaces that need a release. `DocumentSecrets.restored` has not been applied to them yet. */
  readonly changed: readonly { readonly stored: StoredNamespace; readonly document: DocumentToRelease }[];
}

/** The marks share the room that a release row has in addition to its document. */
const marksBytesMax = 16 * 1024;

/**
 * Plans restores, and writes nothing. It does not authorize.
 *
 * A plan uses what a viewer of only this app may view, for every requester. So it copies no private value into a
 * document that the whole team reads, and an approver gets the same plan as the requester.
 */
@Injectable()
export class RestorePlanner {
  constructor(
    private readonly client: StoreClient,
    private readonly histories: ConfigHistories,
    private readonly tombstones: Tombstones,
    private readonly declared: DeclaredSecrets,
    private readonly secrets: DocumentSecrets,
  ) {}

  /** @throws CenterError (rejects) with the reason `history-too-short`, or `invalid` for a wrong selection. */
  async plan(env: string, { app, at, secrets: selected = [] }: RestoreTarget): Promise<RestorePlan> {
    const team: RoleHolder = { may: (_, scope) => (scope.app ?? app) === app };
    const history = await this.histories.of(team, env, await this.histories.namespacesOf({ env, app }));
    const moment = history.momentAt(at);
    checkReach(history, { env, app }, moment);
    const deletions = await this.tombstones.read();
    const reads = new ReadSet(this.client);
    const restored = await RestoredState.compute({
      history,
      moment,
      selected,
      masking: new Masking(this.declared, this.secrets),
      isPublic: (ref) => isPublic(reads, ref),
      canExtend: async (base) => !deletions.hides(base) && isSharedWith(reads, { ...base, env }, app),
    });
    checkSelection(app, selected, restored);
    const deleted = await this.histories.namespacesOf({ env, app }, 'deleted');
    const changed = (await Promise.all([...restored.values()].map((each) => this.changeOf(each, at)))).flat();
    return {
      history,
      moment,
      changed,
      state: await fingerprintOf(history),
      overrides: changed.flatMap(({ stored: { id } }) =>
        restored.get(formatRef(id))!.overrides.map((path) => ({ namespace: id.namespace, path })),
      ),
      notRestored: [
        ...history.subjects.flatMap(({ namespace }) => {
          const { remaining = [{ reason: 'new-namespace' } as const] } =
            restored.get(formatRef({ app, namespace })) ?? {};
          return remaining.map((each) => ({ app, namespace, ...each }));
        }),
        ...deleted.map(({ namespace }) => ({ app, namespace, reason: 'deleted' as const })),
      ],
    };
  }

  private async changeOf(
    { layer, overrides }: RestoredNamespace,
    to: number,
  ): Promise<RestorePlan['changed']> {
    const { id, format, content, extends: bases } = layer;
    const stored = await readNamespace(this.client, id);
    const current = currentVersion(stored);
    if (changedValues(current, layer).length === 0 && settingChanges(current, layer).settings === undefined)
      return [];
    let room = marksBytesMax;
    const restore = {
      to,
      overrides: overrides.filter((path) => (room -= byteLength(JSON.stringify(path)) + 1) >= 0),
    };
    const seenCurrent = stored.current?.revision ?? 0n;
    return [
      {
        stored,
        document: { id, format, content, extends: bases, seenCurrent, restore, plannedContent: content },
      },
    ];
  }
}

function checkReach(history: ConfigHistory, { env, app }: AppId, moment: Moment): void {
  for (const id of history.subjects) history.checkRetained(id, moment);
  if (history.subjects.some((id) => history.releaseAt(id, moment) !== undefined)) return;
  const times = history.subjects.flatMap(
    (id) => history.chains.get(formatRef(id))?.releases[0]?.head.createdAt ?? [],
  );
  throw historyTooShort(`${app} had no release in '${env}' at`, moment.at, times.sort((a, b) => a - b)[0]);
}

/** A mistyped path must not look like a restored secret. */
function checkSelection(
  app: string,
  selected: readonly AppPath[],
  restored: ReadonlyMap<string, RestoredNamespace>,
): void {
  for (const { namespace, path } of selected) {
    const { changedSecrets = [] } = restored.get(formatRef({ app, namespace })) ?? {};
    if (changedSecrets.some((each) => plainPath(each) === plainPath(path))) continue;
    const message =
      `'${path}' is not a secret of ${app}/${namespace} that has changed since that time; nothing was changed; ` +
      'select only the secrets that the preview lists';
    throw new CenterError({ code: 'invalid', field: 'secrets', message });
  }
}

/** It leaves out private bases, whose releases the team must not be able to count. */
async function fingerprintOf({ chains, layers }: ConfigHistory): Promise<string> {
  const hash = createHash('sha256');
  for (const [name, { id, current }] of chains)
    if ((await layers.at()(id))?.isVisible === true) hash.update(`${name} ${current.number}\n`);
  return hash.digest('hex').slice(0, 16);
}
