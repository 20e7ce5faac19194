import { type NamespaceState, type Trial } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { center } from '../../data/center.js';
import { refreshed, releaseEvents } from '../../data/freshness.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';

/** The ends that no user has caused. */
const interruptions = ['lost', 'time-over'] as const;

interface Props {
  readonly env: string;
  readonly app: string;
  readonly states: readonly NamespaceState[];
  readonly running: readonly Trial[];
}

/** Explains why the last trial of the drafts has ended by itself, until one of them changes or is tried again. */
export function InterruptedTrial({ env, app, states, running }: Props): ReactElement | null {
  const { say, language } = useTexts();
  const since = Math.max(0, ...states.map(({ draft }) => draft?.savedAt ?? 0));
  const { data: rows = [] } = useQuery({
    // The end of a trial is recorded after its last release event, together with its removal from the running ones.
    queryKey: ['timeline', env, app, 'trials', since, running.map(({ id }) => id)],
    queryFn: async () => (await center().incidents.timeline({ env, app }, { since })).rows,
    enabled: states.length > 0 && running.length === 0,
    ...refreshed({ events: releaseEvents, env }),
    gcTime: 0,
  });
  const names = states.map(formatRef);
  const last = rows
    .flatMap((row) => (row.kind === 'action' && row.entry.action.startsWith('trial-') ? row.entry : []))
    .find(({ drafts = [] }) => drafts.some((name) => names.includes(name)));
  const reason = interruptions.find((each) => each === last?.reason);
  if (last === undefined || reason === undefined) return null;
  return (
    <p className="notice" role="status">
      {say('trialInterrupted', {
        instance: last.instance ?? '',
        time: clock(last.at, language),
        reason: say(`reason_${reason}`),
      })}
    </p>
  );
}
