import { pauseWithoutStalls } from '../../base/cancellation.js';
import { CancelledError, UnavailableError } from '../../base/errors.js';
import { Stop } from '../../base/stop.js';
import { attemptTimeoutMs, dialRound, type DialRoundOptions } from './dial-round.js';
import { clusterIdOf, type Dialled } from './dialer.js';

export interface ClusterVoteOptions extends DialRoundOptions {
  /** True if the client already knows a cluster. Otherwise the most frequent cluster ID wins. */
  readonly needsMajority: boolean;
  /** Called with the reason if endpoints have responded, but no cluster has won. */
  readonly onUndecided: (error: Error) => void;
}

/** The endpoints that have responded, by their cluster ID. */
type Votes = Map<bigint, string[]>;

/** The cluster ID of an endpoint that shows none without a login. */
const hidden = 0n;
/** How long the other endpoints are awaited after the first response. */
const votingMs = 250;
/** No caller sees this error, so one stack trace serves all votes. */
const ended = new CancelledError();

/**
 * Dials all endpoints at once, and returns the best member of the cluster that they agree on. Without a vote, one
 * endpoint of another cluster would split the clients, and each lock would have two holders.
 */
export async function dialAgreedCluster(
  endpoints: readonly string[],
  options: ClusterVoteOptions,
): Promise<Dialled | undefined> {
  const stop = new Stop();
  const limits = { timeoutMs: attemptTimeoutMs(endpoints.length, options.dialTimeoutMs), signal: stop };
  const attempts = new Map(endpoints.map((endpoint) => [endpoint, options.dial(endpoint, limits)]));
  const counted = collectVotes([...attempts.values()], options, stop);
  let undecided: Error | undefined;
  const chosen = await dialRound(endpoints, {
    ...options,
    dial: async (endpoint) => {
      const dialled = await attempts.get(endpoint);
      if (dialled === undefined) return undefined;
      const votes = await counted;
      const winner = winnerOf(votes, endpoints.length, options.needsMajority);
      if (winner === undefined) undecided = disagreement(votes, endpoints.length);
      return clusterIdOf(dialled) === winner ? dialled : undefined;
    },
  });
  stop.abort(ended);
  for (const attempt of attempts.values()) {
    void attempt.then((dialled) => {
      if (dialled !== chosen) dialled?.link.close();
    });
  }
  if (undecided !== undefined) options.onUndecided(undecided);
  return chosen;
}

/** Resolves when most endpoints agree, when all attempts have ended, or when the time after the first response is over. */
function collectVotes(
  attempts: readonly Promise<Dialled | undefined>[],
  { clock, dialTimeoutMs }: DialRoundOptions,
  stop: Stop,
): Promise<Votes> {
  const votes: Votes = new Map();
  // The round must outlast the vote, even with a very short dial timeout.
  const waitMs = Math.min(votingMs, dialTimeoutMs / 2);
  return new Promise((resolve) => {
    const finish = (): void => resolve(new Map(votes));
    const count = (dialled: Dialled | undefined): void => {
      if (dialled === undefined) return;
      if (votes.size === 0) pauseWithoutStalls(clock, waitMs, stop).then(finish, finish);
      const clusterId = clusterIdOf(dialled);
      const voters = [...(votes.get(clusterId) ?? []), dialled.link.endpoint];
      votes.set(clusterId, voters);
      if (isMajority(voters, attempts.length)) finish();
    };
    void Promise.all(attempts.map((attempt) => attempt.then(count))).then(finish);
  });
}

/**
 * Endpoints that hide their ID abstain, unless they are the majority or the only ones that have responded. Otherwise one
 * open development server in the list would outvote a cluster that requires a login.
 */
function winnerOf(votes: Votes, endpointCount: number, needsMajority: boolean): bigint | undefined {
  const ranking = [...votes].sort(([, a], [, b]) => b.length - a.length);
  const majority = ranking.find(([, voters]) => isMajority(voters, endpointCount));
  if (majority !== undefined || needsMajority) return majority?.[0];
  const [first, second] = ranking.filter(([clusterId]) => clusterId !== hidden);
  if (first === undefined) return hidden;
  return first[1].length === second?.[1].length ? undefined : first[0];
}

function isMajority(voters: readonly string[], endpointCount: number): boolean {
  return 2 * voters.length > endpointCount;
}

function disagreement(votes: Votes, endpointCount: number): Error {
  const clusters = [...votes]
    .filter(([clusterId]) => clusterId !== hidden)
    .map(([clusterId, voters]) => `cluster ${clusterId.toString(16)} at ${voters.join(', ')}`);
  return new UnavailableError(
    `no cluster has a majority of the ${endpointCount} endpoints (${clusters.join('; ')}); ` +
      'list only the members of one cluster, and check that they are running',
  );
}
