import { type ReactElement } from 'react';
import { EvidencePanel, ResultPanel } from '../report/report-panels.js';
import { WorkCharts } from '../report/work-charts.js';
import { useReasonText } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { type ReleaseFacts, releaseResult } from './release-result.js';
import { verdictRows } from './verdict-rows.js';

interface Props extends ReleaseFacts {
  readonly releasedAt: number;
  /** Says which release is current. */
  readonly currentNote?: string | undefined;
}

/** The result of a release, and the evidence of its verdict. */
export function VerdictPanels({ releasedAt, currentNote, ...facts }: Props): ReactElement {
  const { say } = useTexts();
  const reasonText = useReasonText();
  const { verdict } = facts;
  const { tone, sentence, notes, nextStep } = releaseResult(facts, say);
  const consequences = [currentNote, ...notes].filter(Boolean).join(say('sentenceGap'));
  const bake = verdict?.state === 'pending' ? verdict.bake : undefined;
  return (
    <>
      <ResultPanel tone={tone} sentence={sentence}>
        {bake !== undefined && (
          <div className="bar">
            <i className="accent" style={{ flex: bake.bakedMs }} />
            <i className="wait" style={{ flex: bake.ms - bake.bakedMs }} />
          </div>
        )}
        {consequences !== '' && <p className="dim">{consequences}</p>}
        {nextStep !== undefined && <p>{nextStep}</p>}
      </ResultPanel>
      {verdict !== undefined && (
        <EvidencePanel rows={verdictRows(verdict, say, reasonText)}>
          <WorkCharts
            apps={verdict.work?.apps ?? []}
            place="release"
            changedAt={releasedAt}
            rolledBackAt={verdict.rollback && verdict.concludedAt}
          />
        </EvidencePanel>
      )}
    </>
  );
}
