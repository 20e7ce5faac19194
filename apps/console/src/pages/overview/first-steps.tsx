import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

/** For a team whose apps do not exist yet. */
export function NoApps({ env }: { readonly env: string }): ReactElement {
  const { say } = useTexts();
  const canCreate = useDenial({ role: 'admin', scope: { env: '*', namespace: '*' } }) === undefined;
  return (
    <div className="first-steps">
      <h2>{say('noAppsTitle')}</h2>
      <p>{say(canCreate ? 'noApps' : 'noAppsText')}</p>
      {canCreate && (
        <Link to="/$env/-/config" params={{ env }} search={{ open: 'new' }} data-line>
          {say('newApp')}
        </Link>
      )}
    </div>
  );
}

/** Shown for an environment without releases. It explains how to get the first instance running. */
export function FirstSteps({ env }: { readonly env: string }) {
  const { say } = useTexts();
  return (
    <div className="first-steps">
      <h2>{say('nothingChanged')}</h2>
      <ol>
        <li>
          <Link to="/$env/-/config" params={{ env }} data-line>
            {say('stepValue')}
          </Link>
        </li>
        <li>{say('stepRelease')}</li>
        <li>{say('stepInstance')}</li>
      </ol>
    </div>
  );
}
