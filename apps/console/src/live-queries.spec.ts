import { QueryClient, QueryObserver } from '@tanstack/react-query';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { aboutApp, LiveQueries } from './live-queries.js';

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
  const observer = new QueryObserver(queries, { queryKey: [kind, app], queryFn, ...aboutApp(app) });
  onTestFinished(observer.subscribe(() => undefined));
  return { shown: () => observer.getCurrentResult().data, reloads: () => queryFn.mock.calls.length - 1 };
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
});
