import { ClusterState } from './apply/cluster-state.js';
import { type Backend } from './backend/backend.js';
import { type EngineOptions } from './engine-options.js';
import { type ConfState } from './raft/message.js';
import { type RecoveredState } from './raft/raw-node.js';
import { emptyConfState, emptyHardState, type LogMark } from './wal/state.js';
import { type Wal } from './wal/wal.js';

/**
 * The place of a cluster's founding in its log. No log has it as an entry. The founders start with its
 * result. A member that joins later gets the result in a snapshot from the leader, because no log reaches
 * back that far.
 */
const foundingPlace = { index: 1, term: 1 } as const;

/**
 * Begins the log of a new member. A founder starts with all founding members as voters, and so do the other
 * founders. A member that joins a running cluster starts without a configuration, so that it does not
 * campaign before the leader has sent one. Resolves when this is durable. Later starts need not know the
 * founders.
 *
 * @throws when log or backend fail.
 */
export async function found(wal: Wal, backend: Backend, options: EngineOptions): Promise<RecoveredState> {
  const confState = foundingConfState(options);
  const isJoining = confState.voters.length === 0;
  const place = isJoining ? { index: 0, term: 0 } : foundingPlace;
  if (!isJoining) {
    await durably(wal, backend, (done) => {
      wal.restartAfter({ ...place, confState }, done);
      writeFounding(backend, options, confState);
    });
  }
  return {
    hardState: { ...emptyHardState, term: place.term, commit: place.index },
    confState,
    snapshotIndex: place.index,
    snapshotTerm: place.term,
    entries: [],
    applied: place.index,
  };
}

/** Flushes a backend that no replica listens to yet. Rejects when the flush fails or the disk is full. */
export function flushDurably(backend: Backend): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    backend.onFailure = reject;
    backend.onNoSpace = () => reject(new Error(backend.stats.noSpace));
    void backend.flush().then(resolve);
  }).finally(() => {
    backend.onFailure = undefined;
    backend.onNoSpace = undefined;
  });
}

/** Waits until a write to the log and everything in the backend are durable. */
function durably(wal: Wal, backend: Backend, write: (done: () => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    wal.onFailure = reject;
    backend.onFailure = reject;
    write(() => {
      void backend.flush().then(() => {
        wal.onFailure = undefined;
        backend.onFailure = undefined;
        resolve();
      });
    });
  });
}

/**
 * Writes the founding into the backend again, if the process of the very first start ended before it was
 * flushed. Returns false when the log does not begin with a founding by the same members.
 */
export function refound(mark: LogMark, backend: Backend, options: EngineOptions): boolean {
  const confState = foundingConfState(options);
  const isSame = mark.confState.voters.join() === confState.voters.join();
  if (mark.index !== foundingPlace.index || mark.term !== foundingPlace.term || !isSame) return false;
  writeFounding(backend, options, confState);
  return true;
}

function writeFounding(backend: Backend, options: EngineOptions, confState: ConfState): void {
  ClusterState.found(backend, options.foundingMembers, confState);
  backend.setApplied(foundingPlace);
}

/** All founders as voters, ordered by id. So every founder computes the same configuration. */
export function foundingConfState({ foundingMembers }: Pick<EngineOptions, 'foundingMembers'>): ConfState {
  const voters = foundingMembers.map(({ id }) => id).sort((a, b) => (a < b ? -1 : 1));
  return { ...emptyConfState, voters };
}
