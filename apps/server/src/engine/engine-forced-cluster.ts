import { etcdserverpb } from '@conclave/protocol';
import { Chains } from './apply/chains.js';
import { ClusterState } from './apply/cluster-state.js';
import {
  type CommandFormat,
  CommandKind,
  commandKind,
  encodeCommand,
  formatOf,
  Proposer,
} from './apply/command.js';
import { ownMember } from './auth/caller.js';
import { confChangeOf, forcedRemovalName, type MembershipKind } from './apply/membership.js';
import { type Backend } from './backend/backend.js';
import { StorageMismatchError } from './engine-errors.js';
import { type Logger } from './platform/logger.js';
import { type Random } from './platform/random.js';
import { applyChange } from './raft/confchange/apply-change.js';
import { decodeConfChange, encodeConfChange } from './raft/confchange/conf-change.js';
import { type ConfState, type Entry, type MemberId } from './raft/message.js';
import { type RecoveredState } from './raft/raw-node.js';
import { isSameUrls } from './requests/cluster/peer-urls.js';
import { type Wal } from './wal/wal.js';

/** What this needs from the platform. */
interface ForcingPlatform {
  readonly random: Random;
  readonly logger: Logger;
}

type EntryContent = Pick<Entry, 'kind' | 'data'>;
type EncodeCommand = (kind: CommandKind, payload: Uint8Array) => Uint8Array;

const noBytes = new Uint8Array(0);

/**
 * Makes this member the only one, when its cluster has lost its majority for good and the operator demands it
 * (`--force-new-cluster`).
 *
 * All entries of its log count as committed. Some of the newest may have been acknowledged, although this
 * member never learned that they were committed. Behind them, committed membership changes are added in a new
 * term. They leave a joint configuration, promote this member if it is a learner, and remove all others. They
 * take effect like any change, so former members are rejected like removed ones, and learn that it was forced.
 *
 * All of this is a single durable record of the log. So a crash leaves the old log or the new one.
 *
 * @param peerUrls replace this member's registered peer URLs.
 * @returns the state with which the consensus core starts; `recovered` itself when nothing has to change
 * @throws StorageMismatchError when this member does not belong to its cluster's configuration. Nothing was
 * changed then.
 */
export async function forceNewCluster(
  wal: Wal,
  recovered: RecoveredState,
  backend: Backend,
  platform: ForcingPlatform,
  memberId: MemberId,
  peerUrls?: readonly string[],
): Promise<RecoveredState> {
  const { hardState, snapshotIndex, snapshotTerm, entries } = recovered;
  const last = entries.at(-1) ?? { index: snapshotIndex, term: snapshotTerm };
  if (new Chains(backend).integrity !== 'sound') {
    throw new StorageMismatchError(
      'the data of this member diverged from the majority, so it cannot start a new cluster: ' +
        'use --force-new-cluster on another survivor, or restore a backup.',
    );
  }
  const term = Math.max(hardState.term, last.term) + 1;
  const changes = changesTo(memberId, configurationAtEnd(recovered), memberIds(backend));
  const { logger } = platform;
  const update = peerUrls && urlUpdate(memberId, peerUrls, backend, recovered);
  if (changes.length === 0 && update === undefined) {
    logger.warn(
      '--force-new-cluster: this is already the only member; remove the flag before the next start',
    );
    return recovered;
  }
  const encode = commandEncoder(memberId, platform, formatAtEnd(backend, recovered));
  const contents = changes.map((change): EntryContent => ({
    kind: 'config',
    data: encodeChange(change, encode),
  }));
  if (update !== undefined) contents.push({ kind: 'normal', data: encode(CommandKind.MemberUpdate, update) });
  const forced = contents.map((content, at): Entry => ({ index: last.index + 1 + at, term, ...content }));
  const begun = { term, vote: memberId, commit: last.index + forced.length };
  await appendDurably(wal, begun, forced);
  if (update !== undefined) logger.info('the recovery registered the configured peer URLs', { peerUrls });
  const { commit } = hardState;
  const outcome = changes.length > 0 ? 'removed all other members' : 'this is already the only member';
  logger.warn(`--force-new-cluster: ${outcome}; remove the flag before the next start`, {
    kept: last.index - Math.max(commit, recovered.applied),
    index: begun.commit,
  });
  return { ...recovered, hardState: begun, entries: [...entries, ...forced] };
}

/** The configuration after all entries of the log are applied. */
function configurationAtEnd({ confState, entries, applied }: RecoveredState): ConfState {
  let configuration = confState;
  for (const { kind, index, data } of entries) {
    if (kind !== 'config' || index <= applied) continue;
    const changed = applyChange(configuration, decodeConfChange(data));
    if (changed.refused === undefined) configuration = changed.confState;
  }
  return configuration;
}

function memberIds(backend: Backend): readonly MemberId[] {
  return new ClusterState(backend).members.map(({ ID }) => ID);
}

/** The kind and the member of a change. Undefined for the change that leaves a joint configuration. */
type Forced = { readonly kind: MembershipKind; readonly member: MemberId } | undefined;

/** The changes from a configuration to one with this member alone. @throws StorageMismatchError */
function changesTo(own: MemberId, configuration: ConfState, known: readonly MemberId[]): readonly Forced[] {
  const { voters, learners, outgoing, learnersNext } = configuration;
  if (![...voters, ...learners, ...learnersNext].includes(own)) {
    throw new StorageMismatchError(
      `member ${own.toString(16)} is not in its cluster: it was removed, or never received a snapshot. Use ` +
        '--force-new-cluster on another survivor.',
    );
  }
  const others = new Set([...voters, ...learners, ...learnersNext, ...known]);
  others.delete(own);
  return [
    ...(outgoing.length > 0 ? [undefined] : []),
    ...(voters.includes(own) ? [] : [{ kind: CommandKind.MemberPromote, member: own } as const]),
    ...[...others].map((member) => ({ kind: CommandKind.MemberRemove, member }) as const),
  ];
}

/** The request that registers `peerUrls`. Undefined if they are registered, and no entry can change that. */
function urlUpdate(
  ID: MemberId,
  peerUrls: readonly string[],
  backend: Backend,
  { entries, applied }: RecoveredState,
): Uint8Array | undefined {
  const registered = new ClusterState(backend).member(ID)?.peerURLs ?? [];
  const isPendingUpdate = ({ index, kind, data }: Entry): boolean =>
    index > applied && kind === 'normal' && data.length > 0 && commandKind(data) === CommandKind.MemberUpdate;
  if (isSameUrls(registered, peerUrls) && !entries.some(isPendingUpdate)) return undefined;
  return etcdserverpb.MemberUpdateRequest.encode({ ID, peerURLs: [...peerUrls].sort() }).finish();
}

/** The command format after all entries of the log are applied. */
function formatAtEnd(backend: Backend, { entries }: RecoveredState): CommandFormat {
  const isNewer = ({ kind, data }: Entry): boolean =>
    kind === 'normal' && data.length > 0 && formatOf(data) === 2;
  return entries.some(isNewer) ? 2 : new Chains(backend).format;
}

function commandEncoder(own: MemberId, { random }: ForcingPlatform, format: CommandFormat): EncodeCommand {
  const proposer = new Proposer(own, random.uint64());
  let sequence = 0;
  return (kind, payload) => encodeCommand({ format, kind, caller: ownMember, payload }, proposer, ++sequence);
}

function encodeChange(forced: Forced, encode: EncodeCommand): Uint8Array {
  if (forced === undefined) return encodeConfChange({ changes: [], transition: 'auto', context: noBytes });
  const { kind } = forced;
  const name = kind === CommandKind.MemberRemove ? forcedRemovalName : '';
  const member = etcdserverpb.Member.fromPartial({ ID: forced.member, name });
  return encodeConfChange(confChangeOf({ kind, member }, encode));
}

function appendDurably(
  wal: Wal,
  hardState: RecoveredState['hardState'],
  entries: readonly Entry[],
): Promise<void> {
  return new Promise((resolve, reject) => {
    wal.onFailure = reject;
    wal.append({ hardState, entries, mustSync: true }, () => {
      wal.onFailure = undefined;
      resolve();
    });
  });
}
