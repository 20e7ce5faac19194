import {
  internal,
  type InternalConfigOptions,
  RequestCounter,
  requestSourceOf,
} from '@conclave/client/internal';

/**
 * The options of an instance that has served more requests whenever the center asks. Instances in the test's
 * process would otherwise share its one counter.
 */
export function servingRequests(
  status: () => number,
  perSample = 40,
): Pick<InternalConfigOptions, typeof internal> {
  const counter = new RequestCounter();
  const source = requestSourceOf(counter, { monotonic: () => 0 }, 'test');
  const requests: typeof source = {
    ...source,
    sample: (period) => {
      for (let count = 0; count < perSample; count++) {
        counter.responded({ method: 'POST', template: '/pay' }, status(), 0, 0);
      }
      return source.sample(period);
    },
  };
  return { [internal]: { requests } };
}
