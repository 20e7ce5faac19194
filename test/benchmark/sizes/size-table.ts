import { table } from '../report.js';
import { type SizeRow } from './sizes.js';

const longestBlockMs = 50;

/** Formats a table in Markdown. The growth is the time as a multiple of that at the usual size. */
export function sizeTable(rows: readonly SizeRow[]): string {
  const head = [
    'job',
    'size',
    'ms',
    'growth',
    'MB: client, member',
    'block ms: client, member',
    `${longestBlockMs} ms`,
    'put ms: median, worst',
  ];
  const cells = rows.map(({ job, size, elapsedMs, client, member, puts }) => {
    const usual = rows.find((row) => row.job === job && row.size < size);
    return [
      job,
      size.toLocaleString('en-US'),
      elapsedMs.toFixed(0),
      usual === undefined ? '' : (elapsedMs / usual.elapsedMs).toFixed(1),
      `${client.megabytes.toFixed(0)}, ${member.megabytes.toFixed(0)}`,
      `${client.longestBlockMs.toFixed(0)}, ${member.longestBlockMs.toFixed(0)}`,
      Math.max(client.longestBlockMs, member.longestBlockMs) <= longestBlockMs ? 'met' : 'MISSED',
      `${puts.medianMs.toFixed(1)}, ${puts.worstMs.toFixed(0)}`,
    ];
  });
  return table(head, cells);
}
