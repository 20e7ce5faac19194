import {
  type JobEvent,
  type JobProblem,
  jobProblemKinds,
  type RecordedRun,
  type ScheduledJob,
} from '@conclave/center-api';
import { type ReactElement } from 'react';
import { type Language, type Say, useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';

type State = RecordedRun['state'] | JobEvent['kind'];

const tones: Readonly<Record<State, string>> = {
  running: '',
  succeeded: 'good',
  recovered: 'good',
  failed: 'bad',
  lost: 'bad',
  missed: 'bad',
  overdue: 'bad',
  'long-running': 'warn',
  skipped: 'warn',
  unknown: '',
};

export function toneOf(state: string): string {
  return isKnown(state) ? tones[state] : 'warn';
}

/** A later center can report other states. */
export function stateText(state: string, say: Say): string {
  return isKnown(state) ? say(`run_${state}`) : state;
}

function isKnown(state: string): state is State {
  return Object.hasOwn(tones, state);
}

export function problemText({ kind, at, isBlocking }: JobProblem, say: Say, language: Language): string {
  if (!jobProblemKinds.includes(kind)) return kind;
  return say(isBlocking === true ? 'jobProblemBlocking' : `jobProblem_${kind}`, {
    time: clock(at, language),
  });
}

export function nextText({ schedule, nextAt, problem }: ScheduledJob, say: Say, language: Language): string {
  if (schedule?.isEnabled === false) return say('jobDisabled');
  if (nextAt === undefined) return '';
  const time = clock(nextAt, language);
  return problem?.kind === 'overdue' ? say('jobWasDue', { time }) : time;
}

export function StateChip({ state }: { readonly state: State }): ReactElement {
  const { say } = useTexts();
  return <span className={`chip ${toneOf(state)}`}>{stateText(state, say)}</span>;
}

export function Schedule({ job: { schedule } }: { readonly job: ScheduledJob }): ReactElement {
  return (
    <>
      <span className="mono">{schedule?.expression}</span> <span className="dim">{schedule?.timeZone}</span>
    </>
  );
}
