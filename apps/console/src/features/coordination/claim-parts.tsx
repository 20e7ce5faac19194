import { type Claim, type NameScope, type Queue, type Since } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement, useEffect, useState } from 'react';
import { shortName } from '../../parts/short-name.js';
import { useAgo } from '../../parts/use-time-text.js';
import { type Needs } from '../../parts/write-button.js';
import { type Language, type Say, useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';

export function scopeText({ kind, app = '', keyPrefix }: NameScope, say: Say): string {
  if (kind === 'app') return app;
  if (kind === 'env') return say('scopeEnv');
  return keyPrefix === undefined ? say('scopeGlobal') : `${say('scopeGlobal')} ${keyPrefix}`;
}

/** Who may act on a name in this scope. */
export function needsOf({ kind, env = '*', app = '*' }: NameScope): Needs {
  return kind === 'app' ? { role: 'releaser', scope: { env, app, namespace: '*' } } : 'root';
}

export function sinceText({ at, isStartObserved }: Since, say: Say, language: Language): string {
  return say(isStartObserved ? 'sinceObserved' : 'sinceAtLeast', { time: clock(at, language) });
}

export function claimantText({ instance, value }: Claim, say: Say): string {
  return instance?.instance ?? (value === '' ? say('claimUnnamed') : value);
}

/** Why a queue has waiters but no holder. */
export function blockedText({ claims: [first] }: Queue, say: Say): string {
  if (first?.otherNames === undefined) return say('claimBlocked');
  return say(first.migrationKey === undefined ? 'claimBlockedByNames' : 'claimBlockedInScopes');
}

export function SinceTime({ since }: { readonly since: Since }): ReactElement {
  const { say, language } = useTexts();
  const title = useAgo(since.at);
  return (
    <time dateTime={new Date(since.at).toISOString()} title={title}>
      {sinceText(since, say, language)}
    </time>
  );
}

/** The instance of a claim, or its value when no visible instance reports its lease. */
export function Claimant({ claim }: { readonly claim: Claim }): ReactElement {
  const { say } = useTexts();
  const { instance, mode, limit, otherNames, migrationKey } = claim;
  return (
    <>
      {instance === undefined ? (
        <span className={claim.value === '' ? 'dim' : 'mono'}>{claimantText(claim, say)}</span>
      ) : (
        <Link
          className="link"
          to="/$env/-/instances"
          params={{ env: instance.env }}
          search={{ open: `${instance.app}/${instance.instance}` }}
          title={instance.instance}
          onClick={(event) => event.stopPropagation()}
        >
          {shortName(instance.instance, 22)}
        </Link>
      )}{' '}
      {mode !== undefined && <span className="chip">{say(`claimMode_${mode}`)}</span>}{' '}
      {limit !== undefined && <span className="chip">{say('claimLimit', { limit })}</span>}{' '}
      {otherNames !== undefined && (
        <span className="chip">{say('claimNames', { names: otherNames.length + 1 })}</span>
      )}{' '}
      {migrationKey !== undefined && <span className="chip">{say('claimMigrating')}</span>}
    </>
  );
}

/** Counts down from the last response, and stops when responses stop, because the lease may have been renewed. */
export function LeaseCountdown({
  claim: { lease },
  readAt,
}: {
  readonly claim: Claim;
  readonly readAt: number;
}): ReactElement {
  const { say } = useTexts();
  const [now, setNow] = useState(readAt);
  useEffect(() => {
    const timers = [1_000, 2_000].map((ms) => window.setTimeout(() => setNow(readAt + ms), ms));
    return () => timers.forEach((timer) => window.clearTimeout(timer));
  }, [readAt]);
  if (lease === undefined) return <span className="chip warn">{say('leaseNone')}</span>;
  const left = Math.max(0, lease.remainingSeconds - Math.max(0, now - readAt) / 1_000);
  return <span title={lease.id}>{say('leaseLeft', { left, granted: lease.grantedSeconds })}</span>;
}
