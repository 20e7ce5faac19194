import {
  documentsPerRelease,
  type DocumentToRelease,
  readInForce,
  readRelease,
  ReleaseConflictError,
  type Released,
  ReleasePipeline,
  type Releaser,
} from '@conclave/center/pipeline';
import { CenterError } from '@conclave/center-api';
import { compare, type ConclaveClient, op, type Revision } from '@conclave/client';
import {
  type Actor,
  currentKey,
  type CurrentRow,
  differenceOf,
  formatRef,
  type NamespaceId,
  namespacePrefix,
  type ValueChange,
  valuesOf,
} from '@conclave/config-model';
import { type FolderAgreement, isSame } from './folder-agreement.js';
import { type FolderDocument, type FolderMistake, type FolderScan, nameOf } from './folder-scan.js';
import { type ReleaseInForce } from './releases-in-force.js';

/** The change of a namespace. Keys are paths of the document. */
export type FolderChange =
  | {
      readonly kind: 'published' | 'unchanged';
      readonly id: NamespaceId;
      readonly file: string;
      readonly release: bigint;
      readonly keys: number;
      readonly changed: readonly string[];
      readonly added: readonly string[];
      readonly removed: readonly string[];
    }
  | { readonly kind: 'withdrawn'; readonly id: NamespaceId; readonly release: bigint };

export interface Publication {
  readonly changes: FolderChange[];
  /** The files that the release pipeline rejected. */
  readonly mistakes: FolderMistake[];
}

/** How often publishing is repeated when other clients write the same keys. */
const attemptsMax = 5;
const by: Actor = { kind: 'program', name: 'conclave dev', verified: true };
/** Write access to the folder is the only permission that a release needs. */
const caller: Releaser = { actor: by, may: () => true, check: () => undefined };

/**
 * Publishes the contents of a folder. New and changed documents are released, all of one environment
 * together. When a file is gone its namespace is withdrawn, if it was released from the folder or written
 * into it. A file that cannot be used changes nothing: its last release stays in force.
 */
export class FolderPublisher {
  private readonly pipeline: ReleasePipeline;
  /** The namespaces without a file that other clients have released, with the revisions of their rows. */
  private readonly foreign = new Map<string, Revision>();

  constructor(
    private readonly client: ConclaveClient,
    private readonly agreement: FolderAgreement,
    wall: () => number,
  ) {
    this.pipeline = new ReleasePipeline(client, { wall });
  }

  /** @throws ConclaveError when the store cannot be read or written. The next call continues. */
  async publish(scan: FolderScan, inForce: readonly ReleaseInForce[]): Promise<Publication> {
    const publication: Publication = { changes: [], mistakes: [] };
    const { changes } = publication;
    const rows = new Map(inForce.map(({ id, current }) => [nameOf(id), current]));
    const due: FolderDocument[] = [];
    for (const document of scan.documents) {
      const name = nameOf(document.id);
      const current = rows.get(name);
      if (this.agreement.stepOf(name, document, current) === 'release') due.push(document);
      else changes.push(this.settled(document, current, undefined));
    }
    for (const documents of byEnvironment(due)) {
      for (let at = 0; at < documents.length; at += documentsPerRelease) {
        await this.releaseValid(documents.slice(at, at + documentsPerRelease), publication);
      }
    }
    changes.push(...(await this.withdraw(scan.present, inForce)));
    return publication;
  }

  /** If the group is rejected, its files are released one by one, so that one file does not block the others. */
  private async releaseValid(documents: readonly FolderDocument[], publication: Publication): Promise<void> {
    try {
      publication.changes.push(...(await this.release(documents)));
    } catch (error) {
      if (!(error instanceof CenterError) || error.code !== 'invalid') throw error;
      if (documents.length > 1) {
        for (const document of documents) await this.releaseValid([document], publication);
        return;
      }
      const [problem = '', remedy = ''] = error.message.split('; nothing was changed; ');
      publication.mistakes.push({ file: documents[0]!.file, position: undefined, problem, remedy });
    }
  }

  private async release(documents: readonly FolderDocument[]): Promise<readonly FolderChange[]> {
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const inForce = await readInForce(
        this.client,
        documents.map(({ id }) => id),
      );
      const changed = documents.flatMap((document, at): DocumentToRelease[] => {
        const { current, revision: seenCurrent } = inForce[at]!;
        const step = this.agreement.stepOf(nameOf(document.id), document, current);
        // A file cannot say what its namespace extends, so the current setting is kept.
        return step === 'release' ? [{ ...document, extends: current?.extends ?? [], seenCurrent }] : [];
      });
      try {
        const released =
          changed.length === 0
            ? undefined
            : await this.pipeline.release(
                { kind: 'release', caller, env: changed[0]!.id.env, documents: changed },
                { comment: '' },
              );
        return documents.map((document, at) => this.settled(document, inForce[at]!.current, released));
      } catch (error) {
        if (!(error instanceof ReleaseConflictError)) throw error;
      }
    }
    throw new Error(
      `another client keeps changing ${documents.map(({ id }) => nameOf(id)).join(', ')}: only one may publish them`,
    );
  }

  private settled(
    document: FolderDocument,
    current: CurrentRow | undefined,
    released: Released | undefined,
  ): FolderChange {
    const change = changeOf(document, current, released);
    const isAgreed = change.kind === 'published' || (current !== undefined && isSame(document, current));
    if (isAgreed) this.agreement.settle(nameOf(document.id), document, change.release);
    return change;
  }

  private async withdraw(
    present: ReadonlySet<string>,
    inForce: readonly ReleaseInForce[],
  ): Promise<readonly FolderChange[]> {
    const withdrawn: FolderChange[] = [];
    for (const { id, current, revision } of inForce) {
      if (present.has(nameOf(id))) continue;
      const { release } = current;
      if (!this.agreement.hadFile(nameOf(id), release) && !(await this.isOwn(id, release, revision)))
        continue;
      const { succeeded } = await this.client.kv
        .txn()
        .if(compare.modRevision(currentKey(id)).equals(revision))
        .do(op.delete(namespacePrefix(id), { prefix: true }))
        .commit();
      if (succeeded) withdrawn.push({ kind: 'withdrawn', id, release });
    }
    return withdrawn;
  }

  private async isOwn(id: NamespaceId, release: bigint, revision: Revision): Promise<boolean> {
    if (this.foreign.get(nameOf(id)) === revision) return false;
    const isOwn = (await readRelease(this.client, id, release))?.author === by.name;
    if (!isOwn) this.foreign.set(nameOf(id), revision);
    return isOwn;
  }
}

function byEnvironment(documents: readonly FolderDocument[]): readonly (readonly FolderDocument[])[] {
  const groups = new Map<string, FolderDocument[]>();
  for (const document of documents) {
    const group = groups.get(document.id.env) ?? [];
    group.push(document);
    groups.set(document.id.env, group);
  }
  return [...groups.values()];
}

function changeOf(
  document: FolderDocument,
  current: CurrentRow | undefined,
  released: Released | undefined,
): FolderChange {
  const { id, file, values } = document;
  const about = { id, file, keys: values.size };
  const release = released?.numbers.get(formatRef(id));
  if (release === undefined) {
    return {
      ...about,
      kind: 'unchanged',
      release: current?.release ?? 0n,
      changed: [],
      added: [],
      removed: [],
    };
  }
  // If the previous document is not in the row in force, it is not compared. All paths then count as added.
  const before =
    current?.content === undefined ? undefined : valuesOf({ ...current, content: current.content });
  const changes = differenceOf(before ?? new Map(), values);
  const paths = (kept: (change: ValueChange) => boolean) => changes.filter(kept).map(({ path }) => path);
  return {
    ...about,
    kind: 'published',
    release,
    added: paths((change) => change.before === undefined),
    changed: paths((change) => change.before !== undefined && change.after !== undefined),
    removed: paths((change) => change.after === undefined),
  };
}
