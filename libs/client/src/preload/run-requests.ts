import { decodeCheck, encodeVerdict } from '@conclave/config-model';
import { nodeRuntime } from '../base/runtime.js';
import { joinAsCounter, sharedInstanceIn } from '../process/instance-channel.js';
import { observeHttpPorts } from '../requests/http-ports.js';
import { processRequests } from '../requests/process-requests.js';

/** `conclave run` sets the variables itself, but cannot see the command's requests and ports. So the preload only reports those. */
export function countForRun(): void {
  const wrapper = sharedInstanceIn(process.env);
  if (wrapper === undefined || process.env['CONCLAVE_COUNT_REQUESTS'] === 'off') return;
  const source = processRequests(nodeRuntime.clock);
  const sendPorts = joinAsCounter(wrapper.counterSocket, (check) => {
    const { hash, requests: period = 'totals' } = decodeCheck(check);
    return encodeVerdict({ hash, validators: 0, violations: [], requests: [source.sample(period)] });
  });
  observeHttpPorts(sendPorts);
}
