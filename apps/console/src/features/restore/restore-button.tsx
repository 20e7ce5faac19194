import { useNavigate, useSearch } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useRequestRole } from '../../data/approval-queries.js';
import { type AppName } from '../../data/home-queries.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

interface Props extends AppName {
  /** The time of the first change to undo. Without it, the dialog starts at the current time. */
  readonly before?: number;
}

/** Opens the restore dialog over the app's timeline. */
export function RestoreButton({ env, app, before }: Props): ReactElement {
  const { say } = useTexts();
  const navigate = useNavigate();
  const { since, until } = useSearch({ strict: false });
  const role = useRequestRole(env);
  const open = (): void => {
    const restore = new Date(before === undefined ? Date.now() : before - 1).toISOString();
    void navigate({
      to: '/$env/$app',
      params: { env, app },
      search: { since, until, restore },
      resetScroll: false,
    });
  };
  return (
    <WriteButton className="button" needs={{ role, scope: { env, app, namespace: '*' } }} onClick={open}>
      {say(before === undefined ? 'restoreOpen' : 'restoreBefore')}
    </WriteButton>
  );
}
