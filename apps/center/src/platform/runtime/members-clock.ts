import { nodeRuntime, UnavailableError } from '@conclave/client';
import { storeTimeOf } from '@conclave/client/internal';
import { type CenterClock, type StoreClient } from './runtime.js';

/** The whole center follows the members' median time, so that no feature can prune by one machine's clock. */
export function membersClock(client: StoreClient): Required<CenterClock> {
  const time = storeTimeOf(client);
  const { clock } = nodeRuntime;
  return {
    wall: () => time?.earliest() ?? clock.wall(),
    latest: () => time?.latest() ?? clock.wall(),
    confirm: async () => {
      if (time?.isUnconfirmed === true) await time.measure();
      if (time?.isUnconfirmed === true)
        throw new UnavailableError(
          "the member cannot compare its clock with a majority; check the members' peer connections",
        );
    },
    setTimer: (ms, callback) => clock.setTimer(ms, callback),
  };
}
