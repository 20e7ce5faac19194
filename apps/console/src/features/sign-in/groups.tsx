import './sign-in.css';
import { type Profile } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';

/** A person can have hundreds of groups, so the list scrolls. */
export function GroupList({ groups }: Pick<Profile, 'groups'>): ReactElement {
  const { say } = useTexts();
  if (groups.length === 0) return <p className="dim">{say('groupsNone')}</p>;
  return (
    <ul className="group-list mono" aria-label={say('groupsTitle')} tabIndex={0}>
      {groups.map((group) => (
        <li key={group}>{group}</li>
      ))}
    </ul>
  );
}

interface ProblemProps {
  readonly profile: Profile | undefined;
  readonly contact?: string | undefined;
}

/** Why a person's groups are missing, with the remedy. Some providers omit the claim for a person without groups. */
export function GroupsProblem({ profile, contact }: ProblemProps): ReactElement | null {
  const { say } = useTexts();
  const problem = profile?.groupsProblem;
  if (problem === undefined) return null;
  return (
    <p className={problem === 'missing-claim' ? 'dim' : 'notice'}>
      <strong>{say(`groupsProblem_${problem}`)}</strong> {say(`groupsRemedy_${problem}`)}
      {contact && ` ${say('ssoContact')}${say('colon')}${contact}`}
    </p>
  );
}
