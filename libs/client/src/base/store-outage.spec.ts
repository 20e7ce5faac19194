import { BehaviorSubject, of } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../testing/virtual-clock.js';
import { type ConnectionState } from './connection-state.js';
import { type ConnectionWarning } from './host.js';
import { StoreOutage } from './store-outage.js';

const connected: ConnectionState = {
  kind: 'connected',
  endpoint: 'a:1',
  clusterId: 1n,
  revision: 1n,
  raftTerm: 1n,
};

function watched() {
  const clock = new VirtualClock();
  const connection$ = new BehaviorSubject<ConnectionState>({ kind: 'idle' });
  const warnings: ConnectionWarning[] = [];
  const warn = (warning: ConnectionWarning) => void warnings.push(warning);
  const outage = new StoreOutage({ connection$, endpoints$: of(['a:1', 'b:2']), clock, warn });
  return { clock, connection$, warnings, outage };
}

describe('an outage of the store', () => {
  it('is reported once, with the endpoints and the last error, and again when it recurs', async () => {
    const { clock, connection$, warnings, outage } = watched();
    for (let attempt = 1; attempt < 5; attempt += 1) {
      const lastError = new Error(`refused ${attempt}`);
      connection$.next({ kind: 'connecting', attempt, ...(attempt === 1 ? {} : { lastError }) });
      await clock.advance(900);
    }
    expect(warnings).toHaveLength(1);
    expect(warnings[0]?.message).toMatch(/has been unreachable since .*Z \(a:1, b:2\): refused 3; retrying/);
    expect(outage.error()).toMatchObject({ code: 'unavailable', cause: new Error('refused 4') });
    connection$.next(connected);
    expect(outage.error()).toBeUndefined();
    connection$.next({ kind: 'suspended', since: clock.wall(), lastError: new Error('reset') });
    await clock.advance(3_000);
    expect(warnings).toHaveLength(2);
  });

  it('does not begin while another member takes over', async () => {
    const { clock, connection$, warnings, outage } = watched();
    let isAway = false;
    outage.whenAway(() => (isAway = true));
    connection$.next({ kind: 'suspended', since: clock.wall(), lastError: new Error('reset') });
    await clock.advance(2_900);
    connection$.next(connected);
    await clock.advance(10_000);
    expect({ isAway, warnings }).toEqual({ isAway: false, warnings: [] });
  });
});
