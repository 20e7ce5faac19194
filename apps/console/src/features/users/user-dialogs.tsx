import { type UnknownNames, userKind } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { Ask } from '../../parts/ask.js';
import { isPossible, NewPassword } from '../../parts/new-password.js';
import { center, read, renewLogin } from '../../data/center.js';
import { TextField } from '../../parts/text-field.js';
import { useTexts } from '../../texts/texts.js';
import { FormDialog } from '../../parts/form-dialog.js';
import { newRoleChoice, type RoleChoice, roleLabel, roleOf } from './role-choice.js';
import { RolePicker } from './role-picker.js';

interface UserDialog {
  readonly name: string;
  readonly onClose: () => void;
}

/** `name` and `kind` are suggestions. */
export function AddUser({
  name: suggested,
  kind = 'viewer',
  text,
  onClose,
}: UserDialog & { readonly kind?: RoleChoice['kind']; readonly text?: string }): ReactElement {
  const { say } = useTexts();
  const [name, setName] = useState(suggested);
  const [password, setPassword] = useState('');
  const [choice, setChoice] = useState(() => newRoleChoice(kind));
  const create = (options: UnknownNames): Promise<unknown> => {
    const role = roleOf(choice);
    return center().users.create({
      name: name.trim(),
      password,
      roles: role === undefined ? [] : [role],
      ...options,
    });
  };
  return (
    <FormDialog
      title={say('usersAdd')}
      {...(text === undefined ? {} : { text })}
      action={say('usersAdd')}
      isReady={isPossible(password)}
      run={create}
      onClose={onClose}
    >
      <label>
        <span className="small dim">{say('loginName')}</span>
        <input
          className="field"
          required
          autoComplete="off"
          spellCheck={false}
          value={name}
          onChange={({ target }) => setName(target.value)}
        />
      </label>
      <NewPassword label={say('loginPassword')} value={password} set={setPassword} autoFocus={false} />
      <RolePicker choice={choice} set={setChoice} isOptional />
    </FormDialog>
  );
}

/** It suggests the groups that sign-ins have reported. */
export function AddGroup({ onClose }: UserDialog): ReactElement {
  const { say } = useTexts();
  const [value, setValue] = useState('');
  const [choice, setChoice] = useState(() => newRoleChoice('viewer'));
  const { data: users = [] } = useQuery(read.users());
  const reported = new Set(users.flatMap(({ person }) => person?.groups ?? []));
  for (const user of users) reported.delete(user.name);
  const name = `group:${value.trim().replace(/^group:/, '')}`;
  const create = (options: UnknownNames): Promise<unknown> => {
    const role = roleOf(choice);
    return center().users.create({ name, roles: role === undefined ? [] : [role], ...options });
  };
  return (
    <FormDialog
      title={say('usersAddGroup')}
      text={say('usersAddGroupText')}
      action={say('usersAddGroup')}
      run={create}
      onClose={onClose}
    >
      <TextField
        label={say('usersGroup')}
        hint={say('loginName') + say('colon') + name}
        suggestions={[...reported].map((group) => group.slice('group:'.length)).sort()}
        required
        value={value}
        set={setValue}
      />
      <RolePicker choice={choice} set={setChoice} isOptional />
    </FormDialog>
  );
}

export function GrantRole({ name, onClose }: UserDialog): ReactElement {
  const { say } = useTexts();
  const [choice, setChoice] = useState(() => newRoleChoice('viewer'));
  const grant = (options: UnknownNames): Promise<unknown> =>
    center().users.grantRole(name, roleOf(choice) ?? '', options);
  return (
    <FormDialog
      title={say('usersGrantTitle', { name })}
      action={say('usersGrant')}
      run={grant}
      onClose={onClose}
    >
      <RolePicker choice={choice} set={setChoice} />
    </FormDialog>
  );
}

export function RevokeRole({ name, role, onClose }: UserDialog & { readonly role: string }): ReactElement {
  const { say } = useTexts();
  return (
    <FormDialog
      title={say('usersRevokeRole', { name, role: roleLabel(role) })}
      text={say('usersRevokeText')}
      action={say('usersRevoke')}
      run={() => center().users.revokeRole(name, role)}
      onClose={onClose}
    />
  );
}

export function RemoveUser({ name, onClose }: UserDialog): ReactElement {
  const { say } = useTexts();
  return (
    <FormDialog
      title={say('usersRemoveTitle', { name })}
      text={say(`usersRemoveText_${userKind(name)}`)}
      action={say('usersRemove')}
      run={() => center().users.delete(name)}
      onClose={onClose}
    />
  );
}

export function UnblockPerson({ name, onClose }: UserDialog): ReactElement {
  const { say } = useTexts();
  return (
    <FormDialog
      title={say('usersUnblockTitle', { name })}
      text={say('usersUnblockText')}
      action={say('usersUnblock')}
      run={() => center().users.unblock(name)}
      onClose={onClose}
    />
  );
}

export function ResetPassword({ name, onClose }: UserDialog): ReactElement {
  const { say } = useTexts();
  const [password, setPassword] = useState('');
  return (
    <FormDialog
      title={say('usersResetTitle', { name })}
      text={say('usersResetText')}
      action={say('usersReset')}
      isReady={isPossible(password)}
      run={() => center().users.resetPassword(name, password)}
      onClose={onClose}
    >
      <NewPassword label={say('usersNewPassword')} value={password} set={setPassword} autoFocus />
    </FormDialog>
  );
}

export function ChangeOwnPassword({ name, onClose }: UserDialog): ReactElement {
  const { say } = useTexts();
  const [oldPassword, setOldPassword] = useState('');
  const [password, setPassword] = useState('');
  const [isChanged, setIsChanged] = useState(false);
  const change = async (): Promise<void> => {
    await center().users.changeOwnPassword({ oldPassword, password });
    // The browser sends the cookie of that response only to `/session`. A login gets one for the whole API.
    await center()
      .logIn({ name, password })
      // The password has changed, so the user continues on the login page.
      .catch(() => center().logOut());
  };
  if (isChanged) {
    return (
      <Ask title={say('usersChangePassword')} onClose={onClose}>
        <p role="status">{say('usersPasswordChanged')}</p>
        <div className="row account-actions">
          <button type="button" className="button primary" onClick={onClose}>
            {say('close')}
          </button>
        </div>
      </Ask>
    );
  }
  return (
    <FormDialog
      title={say('usersChangePassword')}
      text={say('usersChangeText')}
      action={say('usersChangePassword')}
      isReady={isPossible(password)}
      run={() => renewLogin(change)}
      onDone={() => setIsChanged(true)}
      onClose={onClose}
    >
      {/* Password managers update the entry with this name. */}
      <input hidden readOnly autoComplete="username" value={name} />
      <label>
        <span className="small dim">{say('usersOldPassword')}</span>
        <input
          className="field"
          type="password"
          required
          autoComplete="current-password"
          value={oldPassword}
          onChange={({ target }) => setOldPassword(target.value)}
        />
      </label>
      <NewPassword label={say('usersNewPassword')} value={password} set={setPassword} autoFocus={false} />
    </FormDialog>
  );
}
