import { type ActivityRelease } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { Change } from '../../parts/values.js';
import { pathText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';

/** Shows one released namespace with one of its changes. It links to the release in the history. */
export function ReleaseLine({
  env,
  release,
  isRollback,
  changed = '',
}: {
  readonly env: string;
  readonly release: ActivityRelease;
  readonly isRollback: boolean;
  /** The searched part of a path. The change of that path is shown. */
  readonly changed?: string;
}) {
  const { say } = useTexts();
  const { app, namespace, changes, changeCount, settings = [] } = release;
  const wanted = changed.toLowerCase();
  const matches = changes.filter(({ path }) => path.toLowerCase().includes(wanted));
  // A secret that became cleartext must not disappear behind "and 3 more".
  const shown = matches.find(({ secretChange }) => secretChange === 'decrypted') ?? matches[0];
  return (
    <div className="cut">
      <Link
        to="/$env/$app/$namespace"
        params={{ env, app, namespace }}
        search={{ view: 'history', release: release.release, ...(changed === '' ? {} : { filter: changed }) }}
        data-line
      >
        <strong>
          {app} / {namespace}
        </strong>
      </Link>{' '}
      <span className="dim">
        {isRollback && `${say('action_rolled-back')} `}
        {shown !== undefined && (
          <>
            <span className="mono">{pathText(shown.path)}</span> <Change change={shown} />
          </>
        )}
        {shown !== undefined && changeCount > 1 && say('comma') + say('andMore', { count: changeCount - 1 })}
        {settings.map(({ setting, before, after }, at) => (
          <span key={setting}>
            {(shown !== undefined || at > 0) && say('comma')}
            {say(setting === 'format' ? 'format' : 'extendsTitle')}
            {say('colon')}
            {before || '–'} → {after || '–'}
          </span>
        ))}
      </span>
    </div>
  );
}
