import { type Instance } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { SinceTime } from '../coordination/claim-parts.js';
import { type QueuePage, useQueues } from '../../data/coordination-queries.js';
import { useCutList } from '../../parts/cut-list.js';
import { useTexts } from '../../texts/texts.js';

const shownMax = 10;
const limit = 100;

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
  const { shown, more } = useCutList(held, shownMax);
  if (held.length === 0 && !isError) return null;
  return (
    <>
      <dt>{say(page === 'locks' ? 'instanceHolds' : 'instanceLeads')}</dt>
      <dd>
        {isError && say('notKnown')}
        {shown.map(({ id, name, holderCount, claims: [first] }) => (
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
        {more ??
          (total > items.length && (
            <Link className="chip" to={`/$env/-/${page}`} params={{ env }}>
              {say('andMore', { count: total - items.length })}
            </Link>
          ))}
      </dd>
    </>
  );
}
