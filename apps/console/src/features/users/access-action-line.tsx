import { type ActivityEntry } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { type AccessAction, accessPages } from './access-actions.js';
import { roleLabel } from './role-choice.js';

/** The sentence for an audit entry about a user, a token or authentication. */
export function AccessActionLine({
  action,
  entry: { subject = '', detail = '' },
}: {
  readonly action: AccessAction;
  readonly entry: ActivityEntry;
}): ReactElement {
  const { say } = useTexts();
  const isDenied = useDenial('root') !== undefined;
  const text = say(`access_${action}`, { name: subject, detail, role: roleLabel(detail) });
  return (
    <div className="cut" title={text}>
      {isDenied ? (
        text
      ) : (
        <Link to={accessPages[action]} data-line>
          {text}
        </Link>
      )}
    </div>
  );
}
