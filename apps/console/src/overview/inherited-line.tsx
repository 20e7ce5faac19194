import { type TimelineRelease } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { Fragment, type ReactElement } from 'react';
import { When } from '../parts/when.js';
import { useDenials } from '../parts/write-button.js';
import { RestoreButton } from '../restore/restore-button.js';
import { ReleaseChanges, ReleaseFacts } from '../timeline/release-parts.js';

/** Another team's release. A restore covers one app, so with several apps it starts from their timelines. */
export function InheritedLine({
  env,
  row,
}: {
  readonly env: string;
  readonly row: TimelineRelease;
}): ReactElement {
  const denialOf = useDenials();
  const apps = [...new Set(row.effective.map(({ app }) => app))].filter(
    (app) => denialOf({ role: 'viewer', scope: { env, app } }) === undefined,
  );
  const only = apps.length === 1 ? apps[0] : undefined;
  return (
    <div>
      <span className="who" data-letters="↳" aria-hidden="true" />
      <div className="grow">
        <ReleaseChanges env={env} app={only} row={row} />
        <div className="small dim">
          {apps.map((app) => (
            <Fragment key={app}>
              <Link className="link" to="/$env/$app" params={{ env, app }} data-line>
                <strong>{app}</strong>
              </Link>
              {' · '}
            </Fragment>
          ))}
          <ReleaseFacts env={env} row={row} /> · <When at={row.at} />
        </div>
      </div>
      {only !== undefined && (
        <div className="row row-actions">
          <RestoreButton env={env} app={only} before={row.at} />
        </div>
      )}
    </div>
  );
}
