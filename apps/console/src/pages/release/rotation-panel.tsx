import {
  instanceName,
  type Progress,
  type Rotation,
  rotationSummary,
  sameRotations,
} from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { MoreInstances } from '../../parts/cut-list.js';
import { pathsText, pathText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';

const tones = { open: 'warn', unconfirmed: 'warn', closed: 'good' } as const;

/** Says whether the values that the current release has replaced are still in use. */
export function RotationPanel({
  env,
  progress,
}: {
  readonly env: string;
  readonly progress: Progress;
}): ReactElement | null {
  const { say } = useTexts();
  const { rotations = [], release, app } = progress;
  const shown = sameRotations(rotations.filter((each) => each.release === release || each.open > 0));
  if (shown.length === 0) return null;
  return (
    <section className="panel" aria-label={say('rotation')}>
      <h2>{say('rotation')}</h2>
      <div className="list" aria-live="polite">
        {shown.map(({ paths, rotation }) => (
          <Row key={paths[0]} env={env} app={app} paths={paths} rotation={rotation} />
        ))}
      </div>
    </section>
  );
}

function Row({
  env,
  app,
  paths,
  rotation,
}: {
  readonly env: string;
  readonly app: string;
  readonly paths: readonly string[];
  readonly rotation: Rotation;
}): ReactElement {
  const { say } = useTexts();
  const { release, isSecret, closed, open, unconfirmed, instances } = rotation;
  const state = open > 0 ? 'open' : unconfirmed > 0 ? 'unconfirmed' : 'closed';
  const unlisted = open + unconfirmed - instances.length;
  const count = { open, unconfirmed, closed }[state];
  const summary = rotationSummary(rotation);
  return (
    <div>
      <div className="grow problem" style={{ overflowWrap: 'anywhere' }}>
        <span className="mono">{pathsText(paths, say)}</span>
        <span className={summary === 'lacking' || summary === 'failing' ? 'error' : undefined}>
          {say(`rotationSummary_${summary}`, { count, release })}
          {state === 'closed' && isSecret === true && say('sentenceGap') + say('rotationRevoke')}
        </span>
        {instances.map((each) => (
          <span key={`${each.app} ${each.instance}`} className="small">
            <Link
              className="mono"
              to="/$env/-/instances"
              params={{ env }}
              search={{ open: instanceName({ app, ...each }) }}
            >
              {each.instance}
            </Link>
            <span className="dim">
              {' · '}
              {[
                each.app,
                (each.missing ?? each.errorCodes) === undefined && say(`rotationUse_${each.state}`),
                each.copies
                  ?.map(({ namespace, path }) => `${namespace}: ${pathText(path)}`)
                  .join(say('listSeparator')),
                each.missing && say('rotationMissing', { permissions: each.missing.join('; ') }),
                each.errorCodes && say('rotationErrors', { codes: each.errorCodes.join(', ') }),
              ]
                .filter(Boolean)
                .join(' · ')}
            </span>
          </span>
        ))}
        {unlisted > 0 && (
          <span>
            <MoreInstances env={env} count={unlisted} />
          </span>
        )}
      </div>
      <span className={`chip ${tones[state]}`}>{say(`rotationState_${state}`)}</span>
    </div>
  );
}
