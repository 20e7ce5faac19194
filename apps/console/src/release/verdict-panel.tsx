import {
  type Evidence,
  isFailedVerdict,
  type NamespaceName,
  type Verdict,
  type VerdictState,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { read } from '../center.js';
import { isSame } from '../instances/taking.js';
import { When } from '../parts/when.js';
import { type Say, useTexts } from '../texts/texts.js';
import { VerdictChip, verdictTones } from './verdict-chip.js';

const namesMax = 5;

interface Props {
  readonly name: NamespaceName;
  /** Default: the current release, or the one whose automatic rollback that is. */
  readonly release?: string;
  /** The instances that fail with the current release now. */
  readonly failing?: number | undefined;
}

/** The verdict of a release, with its evidence. Nothing for a release without a policy. */
export function VerdictPanel({ name, release, failing = 0 }: Props): ReactElement | null {
  const { say } = useTexts();
  const { data: verdict } = useQuery(read.verdict(name, release));
  if (verdict === undefined || verdict === null) return null;
  const { state, documents, concludedAt } = verdict;
  const own = documents.find((each) => isSame(each, name));
  const isOutdated = hasSucceeded(state) && failing > knownFailures(own?.evidence ?? []);
  return (
    <section
      className={`panel verdict ${isOutdated ? 'bad' : verdictTones[state]}`}
      aria-label={say('verdict')}
      aria-live="polite"
    >
      <div className="body">
        <div className="row">
          <strong className="grow">{say(`verdictTitle_${state}`, { number: own?.release ?? '' })}</strong>
          {!isOutdated && <VerdictChip state={state} />}
        </div>
        <p className="dim">
          {concludedAt !== undefined && (
            <>
              <When at={concludedAt} /> ·{' '}
            </>
          )}
          {say('verdictNeeds', { percentage: verdict.policy.percentage ?? 100 })}{' '}
          {consequenceOf(say, verdict)}
        </p>
        {isOutdated && <p className="notice bad">{say('verdictFailedSince')}</p>}
        {documents.flatMap(({ app, namespace, evidence }) =>
          evidence.map((each, at) => (
            <EvidenceLine
              key={`${app}/${namespace}/${at}`}
              evidence={each}
              app={app}
              label={documents.length > 1 ? namespace : undefined}
            />
          )),
        )}
      </div>
    </section>
  );
}

function EvidenceLine({
  evidence,
  app,
  label,
}: {
  readonly evidence: Evidence;
  readonly app: string;
  readonly label: string | undefined;
}): ReactElement {
  const { say } = useTexts();
  const { state, count, instances } = evidence;
  const names = instances.slice(0, namesMax);
  const place = [label, evidence.app === app ? undefined : (evidence.app ?? say('evidenceOtherApps'))].filter(
    Boolean,
  );
  return (
    <div className="evidence">
      <span className={`chip ${state === 'ignored' ? '' : verdictTones[state]}`}>
        {say(`evidence_${state}`, { count })}
      </span>
      <span>
        {place.length > 0 && <b>{place.join(' · ')} </b>}
        <span className="mono">{names.join(say('listSeparator'))}</span>
        {names.length > 0 &&
          count > names.length &&
          ` ${say('andMore', { count: count - names.length })}`}{' '}
        <span className="dim">{detailOf(say, evidence)}</span>
      </span>
    </div>
  );
}

function detailOf(say: Say, { state, cause, reason }: Evidence): string {
  if (state === 'ignored') return say('evidenceIgnored');
  if (reason !== undefined) return cause === 'health-check' ? say('outcomeHealthFailed', { reason }) : reason;
  // The other texts describe work in progress.
  const hasText = state !== 'failed' || cause === 'rejected' || cause === 'crashed' || cause === 'missing';
  return cause !== undefined && hasText ? say(`outcomeCause_${cause}`) : '';
}

function consequenceOf(say: Say, { state, policy, rollback, notRolledBack }: Verdict): string {
  if (rollback !== undefined)
    return say(rollback.isUnproven ? 'verdictRolledBackUnproven' : 'verdictRolledBack');
  if (notRolledBack !== undefined) return say(`verdictKept_${notRolledBack}`);
  if (state === 'pending' && policy.rollBack !== 'never') return say('verdictWillRollBack');
  return isFailedVerdict(state) ? say('verdictNoPolicy') : '';
}

function hasSucceeded(state: VerdictState): boolean {
  return state === 'working' || state === 'untested';
}

function knownFailures(evidence: readonly Evidence[]): number {
  return evidence.reduce(
    (sum, { state, count }) => sum + (state === 'failed' || state === 'ignored' ? count : 0),
    0,
  );
}
