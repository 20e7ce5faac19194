import { type InstanceChannel, isReady } from '@conclave/client/internal';
import {
  decodeInstance,
  decodeVerdict,
  encodeCheck,
  firstLatencyBucket,
  requestOutcomes,
  type RequestPeriod,
  type RequestSample,
  requestsCapability,
} from '@conclave/config-model';
import { type RunHost } from './run-host.js';

/** The processes of the command that report to the wrapper. */
export type CountingProcesses = Pick<InstanceChannel, 'all' | 'counters'>;

type CountingProcess = CountingProcesses['counters'][number];

/** A process that takes longer to send its counts is treated as down. */
const responseMs = 2_000;
const pollMs = 250;
/** A smaller rise in the fraction of server errors is too little to delay a restart. */
const errorMargin = 0.05;

/**
 * Finds out whether clients reach the command, from the HTTP requests that an SDK in it counts. The SDK leaves out the
 * probes that it recognizes, and this class leaves out what is counted while `--health` runs.
 */
export class Traffic {
  /** The last known number of requests, by counter. */
  private readonly totals = new Map<string, number>();
  private hasSeenClient = false;
  private runningProbes = 0;
  /** The fraction of server errors before the restart. */
  private earlierErrors = 0;

  constructor(
    private readonly processes: CountingProcesses | undefined,
    private readonly wait: RunHost['wait'],
  ) {}

  /** Call it when the command starts. */
  reset(): void {
    this.totals.clear();
    this.hasSeenClient = false;
  }

  /** True if the running command has served a client, and its baseline of 5 minutes has requests. Call it before a restart. */
  async isRecent(): Promise<boolean> {
    const [baselines] = await Promise.all([this.sample('recent'), this.observe()]);
    // An incident may have begun only seconds ago, and its hotfix must not wait.
    const periods = [
      baselines.flatMap(({ routes }) => routes),
      baselines.flatMap(({ latest = [] }) => latest),
    ];
    this.earlierErrors = Math.max(...periods.map(errorFractionIn));
    return this.hasSeenClient && baselines.some((baseline) => requestsIn(baseline) > 0);
  }

  /** Resolves at the next request of a client. Rejects when the signal aborts. */
  async untilRequest(signal: AbortSignal): Promise<void> {
    this.hasSeenClient = false;
    // A starting application can call itself, so its earlier requests prove nothing.
    await this.readIncrease();
    while (!this.hasSeenClient) {
      await this.wait(pollMs, signal);
      await this.observe();
    }
  }

  /** True if clearly more requests have failed since the command's start than before its restart. */
  async isWorse(): Promise<boolean> {
    const routes = (await this.sample('totals')).flatMap((sample) => sample.routes);
    return errorFractionIn(routes) > 2 * this.earlierErrors + errorMargin;
  }

  /** Runs a health check, which can request any path. It does not wait for the counts. */
  async excluding<T>(probe: () => Promise<T>): Promise<T> {
    void this.observe();
    this.runningProbes++;
    try {
      return await probe();
    } finally {
      void this.observe();
      this.runningProbes--;
    }
  }

  private async observe(): Promise<void> {
    if (this.hasSeenClient) return;
    const isProbed = this.runningProbes > 0;
    if ((await this.readIncrease()) > 0 && !isProbed) this.hasSeenClient = true;
  }

  /** The number of requests since the last call. A preload and a module in one process share a counter. */
  private async readIncrease(): Promise<number> {
    let increase = 0;
    for (const sample of await this.sample('totals')) {
      const known = this.totals.get(sample.counter) ?? 0;
      const total = Math.max(known, requestsIn(sample));
      this.totals.set(sample.counter, total);
      increase += total - known;
    }
    return increase;
  }

  private async sample(period: RequestPeriod): Promise<readonly RequestSample[]> {
    const { all = [], counters = [] } = this.processes ?? {};
    const counting = [...all.filter(countsRequests), ...counters];
    return (await Promise.all(counting.map((each) => this.sampleOf(each, period)))).flat();
  }

  /** It sends the config center's check, to which every SDK that counts requests responds. */
  private async sampleOf(process: CountingProcess, period: RequestPeriod): Promise<readonly RequestSample[]> {
    const check = encodeCheck({ targets: [], candidates: 0, hash: '', verdictLease: 0n, requests: period });
    const done = new AbortController();
    try {
      const verdict = await Promise.race([
        process.request('traffic', check),
        this.wait(responseMs, done.signal),
      ]);
      return typeof verdict === 'string' ? (decodeVerdict(verdict).requests ?? []) : [];
    } catch {
      // A malformed response has no counts.
      return [];
    } finally {
      done.abort();
    }
  }
}

/** An SDK without the capability would take the check for a request to run its health checks. */
function countsRequests(member: CountingProcesses['all'][number]): boolean {
  return isReady(member) && decodeInstance(member.row!).capabilities?.includes(requestsCapability) === true;
}

/** A failed request also shows that clients reach the command. */
function requestsIn({ routes }: Pick<RequestSample, 'routes'>): number {
  const outcomes = routes.flatMap(([, counts]) => counts.slice(0, firstLatencyBucket));
  return outcomes.reduce((sum, count) => sum + count, 0);
}

/** Only server errors count, because the config center does not roll back for a 4xx or 503 response. */
function errorFractionIn(routes: RequestSample['routes']): number {
  const errors = routes.reduce((sum, [, counts]) => sum + (counts[requestOutcomes.serverError] ?? 0), 0);
  const requests = requestsIn({ routes });
  return requests === 0 ? 0 : errors / requests;
}
