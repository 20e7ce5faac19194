import './users.css';
import { type ReactElement } from 'react';
import { ReasonButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { roleLabel } from './role-choice.js';

interface Props {
  readonly name: string;
  readonly role: string;
  /** Why the role cannot be revoked. */
  readonly reason: string | undefined;
  readonly revoke: () => void;
}

export function RoleChip({ name, role, reason, revoke }: Props): ReactElement {
  const { say } = useTexts();
  return (
    <span className="user-role mono">
      {roleLabel(role)}
      <ReasonButton
        aria-label={say('usersRevokeRole', { name, role: roleLabel(role) })}
        reason={reason}
        onClick={revoke}
      >
        ×
      </ReasonButton>
    </span>
  );
}
