import { type Instance } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { SinceTime } from '../coordination/claim-parts.js';
import { type QueuePage, useQueues } from '../coordination/coordination-queries.js';
import { useTexts } from '../texts/texts.js';

const limit = 10;

/** A term and its description: the locks that an instance holds, or the elections that it leads. */
export function InstanceClaims({
  page,
  instance: { env, app, instance },
}: {
  readonly page: QueuePage;
  readonly instance: Instance;
}): ReactElement | null {
  const { say } = useTexts();
  const { data, isError, isPlaceholderData } = useQueues(
    page,
    { env, limit, holder: `${app}/${instance}` },
    {},
  );
  const { items = [], total = 0 } = (!isPlaceholderData && data) || {};
  const held = items.filter(({ holderCount }) => holderCount > 0);
  if (held.length === 0 && !isError) return null;
  return (
    <>
      <dt>{say(page === 'locks' ? 'instanceHolds' : 'instanceLeads')}</dt>
      <dd>
        {isError && say('notKnown')}
        {held.map(({ id, name, holderCount, claims: [first] }) => (
          <div key={id}>
            <Link className="link mono" to={`/$env/-/${page}`} params={{ env }} search={{ open: id }}>
              {name}
            </Link>{' '}
            {/* A list has only the first claim, which can be another holder's. */}
            {holderCount === 1 && first && (
              <span className="dim">
                <SinceTime since={first.since} />
              </span>
            )}
          </div>
        ))}
        {total > items.length && <div className="dim">{say('andMore', { count: total - items.length })}</div>}
      </dd>
    </>
  );
}
