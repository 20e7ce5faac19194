import { CenterError } from '@conclave/center-api';
import { QueryClient, QueryObserver } from '@tanstack/react-query';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { draftEvents, instanceEvents, refreshed, snapshot } from './freshness.js';
import { LiveQueries } from './live-queries.js';

let queries: QueryClient;
let live: LiveQueries;
/** The number of changes in the center. */
let version: number;

beforeEach(() => {
  vi.useFakeTimers();
  version = 0;
  queries = new QueryClient();
  live = new LiveQueries(queries, {
    now: () => Date.now(),
    setTimer: (ms, callback) => {
      const timer = setTimeout(callback, ms);
      return () => clearTimeout(timer);
    },
  });
});
afterEach(() => void vi.useRealTimers());

const advance = (ms: number) => vi.advanceTimersByTimeAsync(ms);

function open(kind: string, app?: string, latencyMs = 1) {
  const queryFn = vi.fn(async () => {
    const seen = version;
    await new Promise((resolve) => setTimeout(resolve, latencyMs));
    return seen;
  });
  const events = kind === 'instances' ? instanceEvents : draftEvents;
  const freshness = kind === 'snapshot' ? snapshot : refreshed({ events, app });
  const observer = new QueryObserver(queries, { queryKey: [kind, app], queryFn, ...freshness });
  const close = observer.subscribe(() => undefined);
  onTestFinished(close);
  return {
    close,
    shown: () => observer.getCurrentResult().data,
    reloads: () => queryFn.mock.calls.length - 1,
  };
}

async function report(app: string | undefined, times = 1): Promise<void> {
  for (let count = 0; count < times; count += 1) {
    await advance(500);
    version += 1;
    live.receive({ kind: 'instances', ...(app && { app }) });
  }
}

describe('live events', () => {
  it('cause 6 reloads for 24 reports in 12 seconds, and the last report is shown', async () => {
    const status = open('instances');
    await report('shop', 24);
    await advance(60_000);
    expect([status.reloads(), status.shown()]).toEqual([6, 24]);
  });

  it('show the first report after a quiet period at once', async () => {
    const status = open('instances');
    await report('shop', 20);
    await advance(2_000);
    await report('shop');
    await advance(60);
    expect(status.shown()).toBe(21);
  });

  it('show a draft, a release and the reports after an own action at once while reports are paced', async () => {
    const [status, config] = [open('instances'), open('config')];
    await report('shop', 20);
    live.receive({ kind: 'draft' });
    await advance(60);
    expect([config.shown(), status.shown()! < 20]).toEqual([20, true]);
    live.endPauses();
    await advance(60);
    expect(status.shown()).toBe(20);
    await report('shop', 10);
    live.receive({ kind: 'config' });
    await advance(60);
    expect(status.shown()).toBe(30);
  });

  it("neither reload nor delay an app's queries for another app's reports", async () => {
    const shop = open('instances', 'shop');
    await report('bank', 20);
    expect(shop.reloads()).toBe(0);
    await report('shop');
    await advance(60);
    expect(shop.shown()).toBe(21);
    await report(undefined);
    await advance(500);
    expect(shop.shown()).toBe(22);
  });

  it.each([
    ['the first request', 1],
    ['a reload', 4],
  ])('are not lost during %s', async (_, reports) => {
    const status = open('instances', undefined, 900);
    await report('shop', reports);
    await advance(10_000);
    expect(status.shown()).toBe(reports);
  });

  it('never reload a snapshot, and neither does a reconnection', async () => {
    const [preview, config] = [open('snapshot'), open('config')];
    await advance(10);
    for (const kind of ['names', 'config', 'draft', 'instances'] as const) live.receive({ kind });
    await advance(1_000);
    live.catchUp(() => true);
    await advance(1_000);
    expect([preview.reloads(), config.reloads()]).toEqual([0, 2]);
  });

  it('drop the cached responses that may belong to a purged object', async () => {
    const history = open('config');
    await advance(10);
    history.close();
    live.receive({ kind: 'names' });
    expect(open('config').shown()).toBeUndefined();
  });
});

describe('a query', () => {
  function observe(freshness: Parameters<typeof refreshed>[0], queryFn: () => Promise<number>) {
    const observer = new QueryObserver(queries, { queryKey: ['any'], queryFn, ...refreshed(freshness) });
    const close = observer.subscribe(() => undefined);
    onTestFinished(close);
    return { close, shown: () => observer.getCurrentResult().data };
  }

  it('with an interval is reloaded by the first component that shows it, and not by further ones', async () => {
    const show = () => observe({ intervalMs: 60_000 }, () => Promise.resolve((version += 1)));
    const earlier = show();
    await advance(2_000);
    earlier.close();
    const page = show();
    await advance(2_000);
    show();
    await advance(2_000);
    expect(page.shown()).toBe(2);
  });

  it.each([
    ['unavailable', { events: draftEvents }, 5_000],
    ['not-found', { events: draftEvents, intervalMs: 1_000 }, false],
    ['not-found', { intervalMs: 1_000 }, 1_000],
    ['forbidden', { intervalMs: 1_000 }, false],
    ['defect', { events: draftEvents }, false],
  ] as const)('that has failed as %s, with %j, is repeated after: %s', (code, freshness, intervalMs) => {
    const state = { data: undefined, dataUpdatedAt: 0, error: new CenterError({ code, message: code }) };
    expect(refreshed(freshness).refetchInterval({ state, getObserversCount: () => 1 })).toBe(intervalMs);
  });
});
