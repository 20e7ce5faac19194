import { type Person } from '@conclave/center-api';
import { type ReactElement, useState } from 'react';
import { GroupList, GroupsProblem } from '../../features/sign-in/groups.js';
import { useAgo } from '../../parts/use-time-text.js';
import { useTexts } from '../../texts/texts.js';

/** What the provider reported at a person's last sign-in. Only issuer and subject tell namesakes apart. */
export function PersonDetails({ person }: { readonly person: Person }): ReactElement {
  const { say } = useTexts();
  const [isOpen, setIsOpen] = useState(false);
  const { groups, groupsProblem, signedInAt, issuer, subject } = person;
  const time = useAgo(signedInAt);
  return (
    <div className="small person-details">
      <details className="dim" onToggle={({ currentTarget }) => setIsOpen(currentTarget.open)}>
        <summary>
          {groupsProblem ? say('groupsUnknown') : say('groupCount', { count: groups.length })}
          {signedInAt !== undefined && ` · ${say('usersSignedIn', { time })}`}
        </summary>
        {isOpen && groups.length > 0 && <GroupList groups={groups} />}
        <p>{say('usersSubject', { subject, issuer })}</p>
      </details>
      <GroupsProblem profile={person} />
    </div>
  );
}
