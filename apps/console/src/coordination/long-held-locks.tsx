import { type Queue } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useTexts } from '../texts/texts.js';
import { scopeText, sinceText } from './claim-parts.js';

/** The Overview's rows for locks that block other clients. */
export function LongHeldLocks({
  env,
  locks,
}: {
  readonly env: string;
  readonly locks: readonly Queue[];
}): ReactElement[] {
  const { say, language } = useTexts();
  return locks.map(({ id, name, scope, waiterCount: count, claims: [holder] }) => (
    <Link key={id} to="/$env/-/locks" params={{ env }} search={{ contended: true, open: id }}>
      <span className="dot warn" />
      <span className="grow problem">
        {say('lockLongHeld', {
          name: `${scopeText(scope, say)} / ${name}`,
          count,
          since: holder === undefined ? '' : sinceText(holder.since, say, language),
        })}
      </span>
    </Link>
  ));
}
