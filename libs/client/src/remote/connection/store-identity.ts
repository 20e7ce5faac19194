import { type etcdserverpb } from '@conclave/protocol';
import { type Observable, Subject } from 'rxjs';
import { type ConnectionWarning } from '../../base/host.js';
import { type StoreReplacement } from '../../base/kv-store.js';

/** The newest revision and generation seen. Taken when a call starts, and compared with its answer. */
export interface ReadMark {
  readonly generation: number;
  readonly revision: bigint;
}

/** True if the header has an older revision than the mark. Headers that etcd's gRPC proxy creates have no revision. */
export function isBehind(header: etcdserverpb.ResponseHeader | undefined, mark: ReadMark): boolean {
  return header !== undefined && header.revision > 0n && header.revision < mark.revision;
}

/**
 * The identity of the store, and the newest revision that the client has seen. Every answer is checked here,
 * so an answer from another cluster or from an earlier revision is never taken for one of the known store.
 * No other module decides that the store was replaced or went back in time: watches and leases follow `replaced$`.
 *
 * Invariants: `revision` only grows within one generation. `clusterId` changes only together with
 * `generation`.
 */
export class StoreIdentity {
  private clusterIdSeen = 0n;
  private revisionSeen = 0n;
  private generation = 0;
  private readonly replacements = new Subject<StoreReplacement>();
  readonly replaced$: Observable<StoreReplacement> = this.replacements.asObservable();

  constructor(private readonly warn: (warning: ConnectionWarning) => void) {}

  /** 0n before the first answer. */
  get clusterId(): bigint {
    return this.clusterIdSeen;
  }

  mark(): ReadMark {
    return { generation: this.generation, revision: this.revisionSeen };
  }

  /**
   * True when answers with this cluster id can be accepted: it is the known cluster, or no cluster is known
   * yet. Answers that etcd's gRPC proxy makes itself have the id 0n, which is always accepted.
   */
  matches(clusterId: bigint): boolean {
    return clusterId === 0n || this.clusterIdSeen === 0n || this.clusterIdSeen === clusterId;
  }

  /**
   * Judges the header of an answer. `foreign`: the answer comes from another cluster. `behind`: its revision
   * is older than the one known when the call started. For a serializable read that means a lagging member,
   * for a linearizable read a replaced store.
   */
  admit(header: etcdserverpb.ResponseHeader | undefined, mark: ReadMark): 'ok' | 'foreign' | 'behind' {
    if (header === undefined) return 'ok';
    if (!this.matches(header.cluster_id)) return 'foreign';
    if (this.clusterIdSeen === 0n) this.clusterIdSeen = header.cluster_id;
    if (header.revision === 0n || mark.generation !== this.generation) return 'ok';
    if (isBehind(header, mark)) return 'behind';
    if (header.revision > this.revisionSeen) this.revisionSeen = header.revision;
    return 'ok';
  }

  /**
   * Accepts a replaced store. `revision` is 0n when it is not known yet. `told` is 0n when the cluster id is
   * not known; then the id stays the same.
   */
  adopt(told: bigint, revision: bigint): void {
    const previousClusterId = this.clusterIdSeen;
    const clusterId = told === 0n ? previousClusterId : told;
    const previousRevision = this.revisionSeen;
    this.clusterIdSeen = clusterId;
    this.revisionSeen = revision;
    this.generation += 1;
    this.replacements.next({ previousClusterId, clusterId });
    // Fencing gates tell the tokens of another cluster apart, but not repeated tokens of the same cluster.
    if (clusterId === previousClusterId) this.warn(wentBackWarning(previousRevision, revision));
  }

  close(): void {
    this.replacements.complete();
  }
}

function wentBackWarning(from: bigint, to: bigint): ConnectionWarning {
  return {
    code: 'store-went-back',
    message:
      `the store went back from revision ${from} to ${to}: it runs on an earlier copy of its data, or has lost its data. ` +
      'The writes since then are lost, and fencing tokens repeat. To raise the revision, stop all members and recover ' +
      'one with --recover-member, or restore a backup with conclave snapshot restore. On etcd, restore with ' +
      '--bump-revision and --mark-compacted',
  };
}
