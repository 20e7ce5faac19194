import { type PacerClock } from './reload-pacer.js';

export const browserClock: PacerClock = {
  now: () => performance.now(),
  setTimer: (ms, callback) => {
    const timer = window.setTimeout(callback, ms);
    return () => window.clearTimeout(timer);
  },
};
