import { type ActivityEntry } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

const coordinationActions = [
  'lock-force-released',
  'leader-stepped-down',
  'key-prefix-added',
  'key-prefix-removed',
  'token-upgraded',
] as const;

export function isCoordinationAction(action: string): action is (typeof coordinationActions)[number] {
  return coordinationActions.some((each) => each === action);
}

interface Props {
  readonly env: string;
  readonly action: (typeof coordinationActions)[number];
  readonly entry: ActivityEntry;
}

/** The audit sentence for an action on locks, linked to its page. */
export function CoordinationAction({ env, action, entry }: Props): ReactElement {
  const { say } = useTexts();
  const isRoot = useDenial('root') === undefined;
  const { app, subject = '', detail: token = '' } = entry;
  const name = app === undefined || action === 'token-upgraded' ? subject : `${app} / ${subject}`;
  const text = say(`action_${action}`, { name, token });
  const to = action === 'leader-stepped-down' ? '/$env/-/elections' : '/$env/-/locks';
  if (action === 'token-upgraded' && !isRoot) return <div className="cut">{text}</div>;
  return (
    <div className="cut">
      {action === 'token-upgraded' ? (
        <Link to="/-/access" search={{ open: subject }} data-line>
          {text}
        </Link>
      ) : (
        <Link
          to={to}
          params={{ env: entry.env ?? env }}
          search={entry.env === undefined ? {} : { filter: subject }}
          data-line
        >
          {text}
        </Link>
      )}
    </div>
  );
}
