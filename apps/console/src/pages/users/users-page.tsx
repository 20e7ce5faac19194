import '../../features/users/users.css';
import { rootRole, type User, userKind } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { read } from '../../data/center.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { ReasonButton, useDenial, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { PersonDetails } from './person-details.js';
import { RoleChip } from '../../features/users/role-chip.js';
import { roleLabel } from '../../features/users/role-choice.js';
import {
  AddGroup,
  AddUser,
  ChangeOwnPassword,
  GrantRole,
  RemoveUser,
  ResetPassword,
  RevokeRole,
  UnblockPerson,
} from '../../features/users/user-dialogs.js';

const dialogs = {
  add: AddUser,
  group: AddGroup,
  unblock: UnblockPerson,
  grant: GrantRole,
  remove: RemoveUser,
  reset: ResetPassword,
  own: ChangeOwnPassword,
};

type Opened =
  | { readonly dialog: keyof typeof dialogs; readonly name: string }
  | { readonly dialog: 'revoke'; readonly name: string; readonly role: string };

export function UsersPage(): ReactElement {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  const isDenied = useDenial('root') !== undefined;
  const [opened, open] = useState<Opened>();
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('users')}</h1>
          <p>{say('usersText')}</p>
        </div>
        <div className="row">
          <WriteButton className="button" needs="root" onClick={() => open({ dialog: 'group', name: '' })}>
            {say('usersAddGroup')}
          </WriteButton>
          <WriteButton
            className="button primary"
            needs="root"
            onClick={() => open({ dialog: 'add', name: '' })}
          >
            {say('usersAdd')}
          </WriteButton>
        </div>
      </div>
      {session?.needsLogin === false && <div className="notice">{say('usersNotEnforced')}</div>}
      {isDenied ? (
        <div className="sheet empty">{say('onlyAdministrators', { name: session?.user ?? '' })}</div>
      ) : (
        <UserTable me={session?.user} open={open} />
      )}
      {opened !== undefined && <OpenedDialog opened={opened} onClose={() => open(undefined)} />}
    </>
  );
}

function OpenedDialog({
  opened,
  onClose,
}: {
  readonly opened: Opened;
  readonly onClose: () => void;
}): ReactElement {
  if (opened.dialog === 'revoke')
    return <RevokeRole name={opened.name} role={opened.role} onClose={onClose} />;
  const Dialog = dialogs[opened.dialog];
  return <Dialog name={opened.name} onClose={onClose} />;
}

interface Actions {
  /** The logged-in user. */
  readonly me: string | undefined;
  readonly open: (opened: Opened) => void;
}

function UserTable(actions: Actions): ReactElement {
  const { say } = useTexts();
  const [filter, setFilter] = useState('');
  const { data, error, refetch } = useQuery(read.users());
  const failure = <Failure error={error} retry={() => void refetch()} />;
  if (data === undefined) return error === null ? <Skeleton /> : failure;
  const wanted = filter.trim().toLowerCase();
  const shown = data.filter(({ name, roles, person }) =>
    [name, ...roles.map(roleLabel), person?.displayName, person?.email, ...(person?.groups ?? [])].some(
      (text) => text?.toLowerCase().includes(wanted),
    ),
  );
  return (
    <>
      {failure}
      <input
        className="field user-filter"
        type="search"
        aria-label={say('usersFilter')}
        placeholder={say('usersFilter')}
        value={filter}
        onChange={({ target }) => setFilter(target.value)}
      />
      {shown.length === 0 ? (
        <div className="sheet empty">{say(data.length === 0 ? 'usersEmpty' : 'usersNoMatch')}</div>
      ) : (
        <div className="sheet">
          <table className="users">
            <thead>
              <tr>
                <th>{say('loginName')}</th>
                <th>{say('usersRoles')}</th>
                <th>
                  <span className="hidden">{say('usersActions')}</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {shown.map((user) => (
                <UserRow key={user.name} user={user} {...actions} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  );
}

function UserRow({ user, me, open }: Actions & { readonly user: User }): ReactElement {
  const { say } = useTexts();
  const { name, roles, protection, person } = user;
  const reason = protection === undefined ? undefined : say(`usersProtected_${protection}`);
  return (
    <tr>
      <td>
        <strong>{name}</strong> {name === me && <span className="small dim">{say('usersYou')}</span>}
        {person !== undefined && (
          <div className="small dim">{[person.displayName, person.email].filter(Boolean).join(' · ')}</div>
        )}
      </td>
      <td>
        <div className="user-roles">
          {person?.isBlocked ? (
            <span className="chip bad">{say('usersBlocked')}</span>
          ) : (
            roles.length === 0 && (
              <span className="dim">{say(person ? 'usersNoOwnRoles' : 'usersNoRoles')}</span>
            )
          )}
          {roles.map((role) => (
            <RoleChip
              key={role}
              name={name}
              role={role}
              reason={role === rootRole ? reason : undefined}
              revoke={() => open({ dialog: 'revoke', name, role })}
            />
          ))}
        </div>
        {person !== undefined && <PersonDetails person={person} />}
      </td>
      <td>
        <div className="user-actions">
          <UserActions user={user} reason={reason} me={me} open={open} />
        </div>
      </td>
    </tr>
  );
}

function UserActions({
  user: { name, protection, person },
  reason,
  me,
  open,
}: Actions & { readonly user: User; readonly reason: string | undefined }): ReactElement {
  const { say } = useTexts();
  if (person?.isBlocked) {
    return (
      <WriteButton className="button" data-line onClick={() => open({ dialog: 'unblock', name })}>
        {say('usersUnblock')}
      </WriteButton>
    );
  }
  return (
    <>
      <WriteButton className="button" data-line onClick={() => open({ dialog: 'grant', name })}>
        {say('usersGrant')}
      </WriteButton>
      {userKind(name) === 'password' && (
        <ReasonButton
          className="button"
          reason={protection === 'center' ? reason : undefined}
          onClick={() => open({ dialog: name === me ? 'own' : 'reset', name })}
        >
          {say(name === me ? 'usersChangePassword' : 'usersReset')}
        </ReasonButton>
      )}
      <ReasonButton className="button" reason={reason} onClick={() => open({ dialog: 'remove', name })}>
        {say('usersRemove')}
      </ReasonButton>
    </>
  );
}
