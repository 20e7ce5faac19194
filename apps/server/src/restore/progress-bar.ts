import { formatBytes } from '@conclave/config-model';
import { type Progress } from './saved-snapshot.js';

export interface ProgressOutput {
  readonly isTTY?: boolean;
  write(text: string): unknown;
}

const barWidth = 24;
/** Smaller files take no noticeable time, so logs get no lines for them. */
const loggedBytesMin = 64 * 1024 * 1024;

/** Draws a bar on a terminal. Other outputs get a line for every 25 percent of a large file. */
export function progressBar(output: ProgressOutput): Progress {
  let shown = '';
  return (step, done, total) => {
    const unit = output.isTTY === true ? 1 : 25;
    const percent = Math.floor((100 * done) / total / unit) * unit;
    if (shown === `${step} ${percent}`) return;
    shown = `${step} ${percent}`;
    if (output.isTTY === true) {
      const bar = '#'.repeat(Math.floor((barWidth * percent) / 100)).padEnd(barWidth, '-');
      output.write(`\r${step} [${bar}] ${percent}% of ${formatBytes(total)}${done === total ? '\n' : ''}`);
    } else if (total >= loggedBytesMin) {
      output.write(`${step}: ${percent}% of ${formatBytes(total)}\n`);
    }
  };
}
