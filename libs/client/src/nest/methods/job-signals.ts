import { type Connections } from '../module/connections.js';
import { schedulersByApplication } from '../shutdown/schedulers.js';
import { hasMark, type MethodCall, type MethodSite } from './wrapped-method.js';

/** Gives a scheduled method the signals that abort earlier in a shutdown. Other calls are returned unchanged. */
export function withJobSignals(call: MethodCall, connections: Connections, site: MethodSite): MethodCall {
  if (!hasMark(site, 'stopSignal', 'leaderSignal')) return call;
  const schedulers = schedulersByApplication.get(connections);
  if (schedulers?.schedules(site.outermost()) !== true) return call;
  const signalFor = schedulers.signalsOfNewRun();
  return {
    ...call,
    proceed: ({ stopSignal, leaderSignal, ...others } = {}) =>
      call.proceed({
        ...others,
        ...(stopSignal && { stopSignal: signalFor(stopSignal) }),
        ...(leaderSignal && { leaderSignal: signalFor(leaderSignal) }),
      }),
  };
}
