import { formatBytes } from '@conclave/config-model';
import { type InteractiveTerminal } from '../terminal.js';

const barWidth = 30;
const redrawMs = 100;
const logMs = 5_000;

export interface TransferProgress {
  readonly update: (doneBytes: number, totalBytes: number) => void;
  readonly end: () => void;
}

/** Draws a bar in a terminal. Elsewhere it logs a line every few seconds. */
export function transferProgress(terminal: InteractiveTerminal, verb: string): TransferProgress {
  const { showProgress } = terminal;
  let nextAt = terminal.now() + (showProgress === undefined ? logMs : 0);
  showProgress?.('waiting for the server');
  return {
    update(doneBytes, totalBytes) {
      if (terminal.now() < nextAt) return;
      nextAt = terminal.now() + (showProgress === undefined ? logMs : redrawMs);
      const fraction = doneBytes / Math.max(1, totalBytes);
      const figures = `${Math.floor(100 * fraction)}% of ${formatBytes(totalBytes)}`;
      const bar = '#'.repeat(Math.floor(barWidth * fraction)).padEnd(barWidth, '-');
      if (showProgress === undefined) terminal.tell(`${verb}: ${figures}`);
      else showProgress(`${verb} [${bar}] ${figures}`);
    },
    end: () => showProgress?.(''),
  };
}
