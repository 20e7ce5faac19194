import { type Terminal } from '../../terminal.js';

const reportEvery = 100;

/** Returns a callback that prints a line such as `saved 200 of 950` for every hundredth item. */
export function progressLines(terminal: Terminal, verb: string): (done: number, total: number) => void {
  return (done, total) => {
    if (done % reportEvery === 0) terminal.tell(`${verb} ${done} of ${total}`);
  };
}
