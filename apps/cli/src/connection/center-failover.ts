import { setTimeout as delay } from 'node:timers/promises';
import { CenterError, type Failover, type SendTo } from '@conclave/center-api';
import { tlsRemedy } from './tls.js';

/** Resolves to false if the center responds, but does not accept the session. Rejects if it does not respond. */
export type Probe = (url: string, signal: AbortSignal) => Promise<boolean>;

export const failoverTimes = {
  /** How long an address is probed alone, before the next one is probed too. */
  headStartMs: 500,
  /** The same while a request is running there, and also the pause between those probes. */
  silenceMs: 3_000,
  /** A member may have to start its center first. */
  probeMs: 30_000,
};

/**
 * Sends each request to a center that has responded to a probe, and stays there until it fails.
 *
 * Invariant: a request moves to another center only if it changed nothing. After an unknown outcome, only the next
 * request moves, with which the client resolves that outcome.
 */
export class CenterFailover implements Failover {
  private chosen: string | undefined;

  constructor(
    private urls: readonly string[],
    private readonly probe: Probe,
    private readonly hasSession: boolean,
    private readonly times = failoverTimes,
  ) {}

  /** The center in use. */
  get url(): string {
    return this.chosen ?? this.urls[0]!;
  }

  async send<T>(sendTo: SendTo<T>, signal?: AbortSignal): Promise<T> {
    const failures: CenterError[] = [];
    for (let untried = this.urls; untried.length > 0 && signal?.aborted !== true;) {
      const url =
        untried.find((one) => one === this.chosen) ??
        (await this.firstReady(untried, this.times.headStartMs, signal, failures));
      if (url === undefined) break;
      this.chosen = url;
      try {
        return await this.sendWatched(url, sendTo, signal);
      } catch (error) {
        if (!(error instanceof CenterError) || !this.dependsOnCenter(error)) throw error;
        this.chosen = undefined;
        this.urls = [...this.urls.filter((other) => other !== url), url];
        if (error.code === 'unknown-outcome') throw error;
        failures.push(error);
        untried = untried.filter((other) => other !== url);
      }
    }
    throw this.mostSpecific(failures);
  }

  /** A member that is cut off from the others may not have the session yet. */
  private dependsOnCenter(error: CenterError): boolean {
    const { code, reason } = error;
    if (code === 'login-needed') return this.hasSession;
    return code === 'unavailable' || code === 'unknown-outcome' || reason === 'not-a-center';
  }

  /** A slow request may take its time. It is aborted only if its center is silent while another one responds. */
  private async sendWatched<T>(url: string, sendTo: SendTo<T>, outer: AbortSignal | undefined): Promise<T> {
    const request = new AbortController();
    const signal = outer === undefined ? request.signal : AbortSignal.any([outer, request.signal]);
    const urls = [url, ...this.urls.filter((other) => other !== url)];
    const watch = async (): Promise<void> => {
      while (await elapses(this.times.silenceMs, signal)) {
        if (((await this.firstReady(urls, this.times.silenceMs, signal)) ?? url) !== url) request.abort();
      }
    };
    void watch();
    try {
      return await sendTo(url, signal);
    } finally {
      request.abort();
    }
  }

  /** The first center that accepts the session, or else one that responds. Adds the probes' errors to `failures`. */
  private async firstReady(
    urls: readonly string[],
    headStartMs: number,
    outer: AbortSignal | undefined,
    failures: CenterError[] = [],
  ): Promise<string | undefined> {
    const search = new AbortController();
    const signal = outer === undefined ? search.signal : AbortSignal.any([outer, search.signal]);
    const endAfter = (ms: number): void => void elapses(ms, signal).then(() => search.abort());
    let ready: string | undefined;
    let responding: string | undefined;
    const check = async (url: string): Promise<void> => {
      try {
        if (await this.probe(url, signal)) ready ??= url;
        responding ??= url;
        if (ready === undefined) endAfter(this.times.silenceMs);
        else search.abort();
      } catch (error) {
        if (error instanceof CenterError && !signal.aborted) failures.push(error);
      }
    };
    endAfter(this.times.probeMs);
    const checks: Promise<void>[] = [];
    for (const url of urls) {
      if (signal.aborted) break;
      checks.push(check(url));
      await Promise.race([checks.at(-1), elapses(headStartMs, signal)]);
    }
    await Promise.all(checks);
    search.abort();
    return ready ?? responding;
  }

  /** A response explains more than a failed connection. */
  private mostSpecific(failures: readonly CenterError[]): CenterError {
    const responses = failures.filter(
      ({ cause, reason }) => cause === undefined && reason !== 'not-a-center',
    );
    const message = `no config center can be reached at ${this.urls.join(', ')}; check the addresses, and that a server is running`;
    return (
      responses.at(-1) ??
      failures.find(({ reason }) => reason === 'not-a-center') ??
      new CenterError({ code: 'unavailable', message }, { cause: failures.find(tlsRemedy) ?? failures[0] })
    );
  }
}

/** Resolves to false as soon as the signal aborts. */
function elapses(ms: number, signal: AbortSignal): Promise<boolean> {
  return delay(ms, true, { signal }).catch(() => false);
}
