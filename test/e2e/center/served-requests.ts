import { internal, type InternalConfigOptions, RequestCounter } from '@conclave/client/internal';

/**
 * The options of an instance that has served more requests whenever the center asks. Instances in the test's
 * process would otherwise share its one counter.
 */
export function servingRequests(
  status: () => number,
  perSample = 40,
): Pick<InternalConfigOptions, typeof internal> {
  const counter = new RequestCounter();
  const requests: NonNullable<InternalConfigOptions[typeof internal]>['requests'] = {
    sample: (period) => {
      for (let count = 0; count < perSample; count++)
        counter.responded({ method: 'POST', template: '/pay' }, status(), 0, 0);
      return { counter: 'test', routes: counter.read(period, 0) };
    },
    restartPast: () => counter.restartPast(),
    close: () => undefined,
  };
  return { [internal]: { requests } };
}
