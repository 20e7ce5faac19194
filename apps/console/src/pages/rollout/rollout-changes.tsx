import { type Rollout } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { useQueries } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { read } from '../../data/center.js';
import { Skeleton } from '../../parts/failure.js';
import { DocumentDiffs, nameOf } from '../../parts/review.js';
import { ChangesPanel } from '../../features/report/report-panels.js';
import { pathText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { isActive } from '../../data/rollout-queries.js';

/** The values of a rollout. Those of a promoted one are in its releases. */
export function RolloutChanges({ rollout }: { readonly rollout: Rollout }): ReactElement {
  const { say } = useTexts();
  const { env, state } = rollout;
  const releases = useQueries({
    queries: (state === 'promoted' ? rollout.documents : []).map(({ app, namespace, release }) =>
      read.release({ env, app, namespace }, release),
    ),
  });
  const documents = rollout.documents.map((each, at) => ({ ...each, ...releases[at]?.data }));
  const released = new Map(
    releases.flatMap(({ data }) => data?.effective ?? []).map((each) => [formatRef(each), each]),
  );
  if (releases.some(({ isPending }) => isPending)) {
    return (
      <ChangesPanel>
        <Skeleton rows={2} />
      </ChangesPanel>
    );
  }
  return (
    <ChangesPanel>
      <DocumentDiffs
        documents={documents.filter(({ changes }) => changes !== undefined)}
        effective={rollout.effective ?? [...released.values()]}
        timedIn={isActive(rollout) ? env : undefined}
      />
      {documents.map(({ paths, changes = [], ...ref }) => {
        const others = paths.filter((path) => changes.every((change) => change.path !== path));
        const names = others
          .map((path) => pathText(path) || say('abortedDocument'))
          .join(say('listSeparator'));
        return (
          others.length > 0 && (
            <p key={formatRef(ref)} className="body">
              <strong className="mono">{names}</strong>{' '}
              <span className="small dim">
                · {nameOf(ref)} · {say('rolloutNoValues')}
              </span>
            </p>
          )
        );
      })}
    </ChangesPanel>
  );
}
