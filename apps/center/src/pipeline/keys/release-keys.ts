import { CenterError } from '@conclave/center-api';
import {
  dataKeyIdOf,
  type DocumentText,
  formatRef,
  type InstanceId,
  keysRowKey,
  type NamespaceId,
  refText,
  secretsOf,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { decisionOn } from '../../platform/namespace/sharing.js';
import { readNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { Readership } from '../../platform/store/readership.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { type Candidate, type Proposal } from '../publishing/candidate.js';
import { type DocumentToRelease, StaleCheckError } from '../publishing/release-request.js';
import { currentText, DocumentSecrets } from './document-secrets.js';
import { KeyReaders } from './key-readers.js';
import { KeyStore, type StoredKeys } from './key-store.js';

/** A document whose secrets the readers of a proposed document receive: that one, or a base that it adds. */
interface Source {
  readonly id: NamespaceId;
  readonly keyIds: readonly string[];
  readonly document: DocumentToRelease;
}

interface Link {
  readonly base: NamespaceId;
  readonly app: string;
}

const namedMax = 5;
/** A rollback is urgent, and a trial shows a missing key by itself. */
const blockedKinds: readonly string[] = ['release', 'rollout', 'promotion'];

/** The release check for secrets: they belong to their location, and every reader can decrypt them. */
@Injectable()
export class ReleaseKeys {
  /** The instances without keys that a proposal has overridden. */
  private readonly overridden = new WeakMap<Proposal, string>();

  constructor(
    private readonly client: StoreClient,
    private readonly instances: Instances,
    private readonly readership: Readership,
    private readonly tombstones: Tombstones,
    private readonly keys: KeyStore,
    private readonly readers: KeyReaders,
    private readonly secrets: DocumentSecrets,
    private readonly writer: StoreWriter,
  ) {}

  /** It also distributes keys for a dry run, because instances need them to validate the candidate. */
  async check(candidate: Candidate): Promise<void> {
    const { proposal } = candidate;
    const sources = await this.sourcesOf(candidate);
    if (sources.length === 0) return;
    const takers = new Map<DocumentToRelease, readonly Report[]>();
    for (const { document } of sources)
      takers.set(document, takers.get(document) ?? (await this.affected(document.id)));
    const distributed = new Map<string, StoredKeys>();
    for (const { id, document } of sources) {
      const requesting = takers
        .get(document)!
        .filter(({ row }) => row.namespaces.has(formatRef(document.id)));
      const direct = requesting.map((report) => report.id.app).filter((app) => app !== document.id.app);
      distributed.set(
        formatRef(id),
        await this.readers.distribute(id, { linked: [document.id.app], direct }),
      );
    }
    const lacking = new Map<string, InstanceId>();
    for (const source of sources) {
      const stored = distributed.get(formatRef(source.id))!;
      await this.pin(candidate, source, stored);
      for (const { id } of await this.withoutKey(source, stored, takers.get(source.document)!))
        lacking.set(`${id.app}/${id.instance}`, id);
    }
    if (!blockedKinds.includes(proposal.kind)) return;
    const links = (
      await Promise.all(
        sources.map((each) => this.linksWithoutKey(each, distributed.get(formatRef(each.id))!)),
      )
    ).flat();
    if (lacking.size + links.length === 0) return;
    if ((proposal.allowMissingKeys ?? '').trim() === '')
      throw links[0] === undefined ? missingKeys(proposal, [...lacking.values()]) : undecidedLink(links[0]);
    this.overridden.set(proposal, String(lacking.size));
  }

  /** Audits an override. It precedes the commit, so that no such release lacks its entry. */
  async prepare({ proposal }: Candidate): Promise<void> {
    const detail = this.overridden.get(proposal);
    if (detail === undefined) return;
    const { env, documents, caller, allowMissingKeys: comment = '' } = proposal;
    const drafts = documents.map(({ id }) => formatRef(id));
    await this.writer.record(caller.actor, {
      action: 'missing-keys-overridden',
      env,
      drafts,
      comment,
      detail,
    });
  }

  /** Each with the keys that it needs and the current release does not. */
  private async sourcesOf(candidate: Candidate): Promise<readonly Source[]> {
    const { env, documents } = candidate.proposal;
    const sources: Source[] = [];
    for (const document of documents) {
      const used = keyIdsOf(document);
      if (used.length > 0) {
        const before = keyIdsOf(await this.released(document.id));
        sources.push({ id: document.id, keyIds: used.filter((id) => !before.includes(id)), document });
      }
      for (const base of document.extends) {
        const id = { ...base, env };
        const proposed = documents.find((other) => includesRef([other.id], base));
        const isLinked = includesRef(candidate.before(document)?.extends, base);
        if (isLinked || (await this.keys.read(id)).keys.length === 0) continue;
        sources.push({ id, keyIds: keyIdsOf(proposed ?? (await this.released(id))), document });
      }
    }
    return sources;
  }

  /** The commit fails if a reader is removed or a key is retired before it. */
  private async pin(candidate: Candidate, { id, document }: Source, stored: StoredKeys): Promise<void> {
    const entry = await candidate.reads.get(keysRowKey(id));
    if ((entry?.modRevision ?? 0n) !== stored.revision) throw new StaleCheckError();
    if (id === document.id) await this.secrets.checkPlaced(id, stored, secretsOf(document));
  }

  private async withoutKey(
    { id, keyIds }: Source,
    stored: StoredKeys,
    takers: readonly Report[],
  ): Promise<readonly Report[]> {
    const appKeys = new Map<string, readonly string[]>();
    for (const app of new Set(keyIds.length === 0 ? [] : takers.map((taker) => taker.id.app))) {
      if (app !== id.app && !stored.readers.includes(app)) continue;
      appKeys.set(
        app,
        (await this.keys.read({ env: id.env, app })).keys.map((key) => key.id),
      );
    }
    const canDecrypt = ({ id: { app }, row: { keyIds: has = [] } }: Report): boolean =>
      keyIds.every((keyId) => has.includes(keyId)) ||
      (appKeys.get(app) ?? []).some((keyId) => has.includes(keyId));
    return takers.filter((taker) => !canDecrypt(taker));
  }

  /** A link to a private namespace gets its first key only by the owner's approval, and could not start without it. */
  private async linksWithoutKey(
    { id, keyIds, document }: Source,
    stored: StoredKeys,
  ): Promise<readonly Link[]> {
    if (id !== document.id || keyIds.length === 0) return [];
    const apps = (await this.readers.users(id)).linked.filter(
      (app) => app !== id.app && !stored.readers.includes(app),
    );
    const deletions = await this.tombstones.read();
    const readers = await this.readership.among(
      id,
      apps.filter((app) => !deletions.hides({ app })),
    );
    return [...readers].map((app) => ({ base: id, app }));
  }

  /** An owner who has rejected an app's link has accepted that its instances get no new secrets. */
  private async affected(id: NamespaceId): Promise<readonly Report[]> {
    const readers = await this.instances.readers(id.env, [id]);
    const rejected = new Set<string>();
    for (const app of new Set(readers.flatMap((each) => (each.shared.length === 0 ? each.id.app : []))))
      if ((await decisionOn(this.client.kv, id, app)) === 'rejected') rejected.add(app);
    return readers.filter((each) => !rejected.has(each.id.app));
  }

  private async released(id: NamespaceId): Promise<DocumentText | undefined> {
    return currentText(await readNamespace(this.client, id));
  }
}

function keyIdsOf(document: DocumentText | undefined): readonly string[] {
  return [...new Set(secretsOf(document).flatMap(({ text }) => dataKeyIdOf(text) ?? []))];
}

function missingKeys({ env, documents, caller }: Proposal, instances: readonly InstanceId[]): CenterError {
  const names = instances.map(({ app, instance }) =>
    caller.may('viewer', { env, app }) ? `${app}/${instance}` : `instances of ${app}`,
  );
  const lacking = [...new Set(names)];
  const more = lacking.length > namedMax ? ` and ${lacking.length - namedMax} more` : '';
  const message =
    `these instances have not reported a key for the secrets of ${documents.map(({ id }) => refText(id)).join(', ')}, ` +
    `so they would reject the release and could not restart: ${lacking.slice(0, namedMax).join(', ')}${more}; ` +
    `nothing was released; set the key in their CONCLAVE_URL, or without one their CONCLAVE_SECRET_KEY (\`conclave config keys show APP --env ${env}\`), ` +
    'or override this check with --allow-missing-keys REASON';
  return new CenterError({ code: 'invalid', reason: 'missing-keys', message });
}

function undecidedLink({ base, app }: Link): CenterError {
  const message =
    `${app} extends the private namespace ${refText(base)} and has no key for its secrets, so it could not start; nothing was released; ` +
    `approve or reject its link (\`conclave config links ${refText(base)} --env ${base.env}\`), ` +
    'or override this check with --allow-missing-keys REASON';
  return new CenterError({ code: 'invalid', reason: 'missing-keys', message });
}
