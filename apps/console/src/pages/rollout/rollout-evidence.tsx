import { type AppRequests, type RequestFinding, type Rollout } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { evidenceText, findingText, worstRows } from '../../features/report/evidence-texts.js';
import { EvidencePanel, type EvidenceRow } from '../../features/report/report-panels.js';
import { WorkCharts } from '../../features/report/work-charts.js';
import { type Say, useTexts } from '../../texts/texts.js';

/** The work and the checks of a rollout's canaries, next to the work of other instances. */
export function RolloutEvidence({ rollout }: { readonly rollout: Rollout }): ReactElement {
  const { say } = useTexts();
  const { requests: { apps = [], findings = [] } = {}, jobs = [], expectErrors, startedAt } = rollout;
  const rows: readonly EvidenceRow[] = [
    ...findings.map((each) => findingRow(each, say)),
    ...worstRows(apps, findings, 'canary', say),
    ...apps.map((each) => totalsRow(each, say)),
    ...jobs.map(({ app, name, state }): EvidenceRow => ({
      tone: state === 'failed' ? 'bad' : 'warn',
      text: say(`rolloutJob_${state}`, { name: `${app}/${name}` }),
    })),
    ...(expectErrors === undefined
      ? []
      : [{ tone: 'wait', text: say('requestsExpected', { reason: expectErrors }) } as const]),
  ];
  return (
    <EvidencePanel rows={rows}>
      <WorkCharts apps={apps} place="canary" changedAt={startedAt} />
    </EvidencePanel>
  );
}

function findingRow(finding: RequestFinding, say: Say): EvidenceRow {
  const text = findingText(finding, 'canary', say);
  const { effect } = finding;
  return effect === 'stops'
    ? { tone: 'bad', text }
    : { tone: 'warn', text, detail: say(`requestsEffect_${effect}`) };
}

function totalsRow(work: AppRequests, say: Say): EvidenceRow {
  const { app, isExercised, others, checks } = work;
  const summary = evidenceText([work], [checks], say) || say('requestsNone');
  const text = say('requestsOnCanaries', { app, summary });
  if (!isExercised) return { tone: 'warn', text, detail: say('requestsNotExercised') };
  const { requests, serverErrors } = others;
  return {
    tone: 'wait',
    text,
    detail: say(requests === 0 ? 'requestsNoOthers' : 'requestsOnOthers', { requests, serverErrors }),
  };
}
