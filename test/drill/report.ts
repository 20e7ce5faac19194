import { jobPeriodMs } from './app/timing.js';
import { timeOf } from './checks/finding.js';
import { type DrillResult } from './drill.js';
import { type History } from './history.js';

const examplesMax = 3;

/** Groups the findings by problem, with the first examples of each. */
export function report({ seed, history, findings, stages, logFolder }: DrillResult): string {
  const groups = [...new Set(findings.map(({ problem }) => problem))].flatMap((problem) => {
    const group = findings.filter((finding) => finding.problem === problem);
    const examples = group.slice(0, examplesMax).map(({ at, evidence }) => {
      const stage = stages.findLast((each) => each.at <= at)?.name;
      return `  ${timeOf(at)}, ${stage}\n${evidence.replace(/^/gm, '    ')}`;
    });
    return [`seed ${seed}: ${problem} (${group.length})`, ...examples];
  });
  const verdict = findings.length === 0 ? 'no findings' : `findings: ${findings.length}; see ${logFolder}`;
  return [...groups, `seed ${seed}: ${totals(history)}`, `seed ${seed}: ${verdict}`].join('\n');
}

/** Includes the losses that the checks excuse. */
function totals(history: History): string {
  const { exchanges, rows, kills } = history;
  const releases = [...history.releases, ...history.directReleases];
  const times = [
    ...new Set(rows.flatMap(({ kind, subject }) => (kind === 'run-began' ? Number(subject) : []))),
  ];
  const due = times.length === 0 ? 0 : (Math.max(...times) - Math.min(...times)) / jobPeriodMs + 1;
  return [
    `${exchanges.filter(({ status }) => status < 300).length} of ${exchanges.length} requests succeeded`,
    `${times.length} of ${due} scheduled times ran`,
    `leaderships: ${rows.filter(({ kind }) => kind === 'elected').length}`,
    `releases: ${releases.length} (${releases.filter(({ value, current }) => value !== current).length} rolled back)`,
    `kills: ${kills.length}`,
  ].join(', ');
}
