import '../../features/users/users.css';
import {
  canDelegate,
  type ConfigRole,
  configRoles,
  formatGrant,
  parseGrant,
  type User,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { center, read } from '../../data/center.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { TextField } from '../../parts/text-field.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { FormDialog } from '../../parts/form-dialog.js';
import { RoleChip } from '../../features/users/role-chip.js';
import { RoleSelect } from '../../features/users/role-picker.js';
import { RevokeRole } from '../../features/users/user-dialogs.js';
import { type AppName } from '../../data/home-queries.js';

/** The roles that name this app and apply in this environment, for the app's admin. */
export function AppRoles({ env, app }: AppName): ReactElement {
  const { say } = useTexts();
  const { grants = [] } = useQuery(read.session()).data ?? {};
  const { data, error, isPending, refetch } = useQuery(read.users());
  const users = data && usersOfApp(data, { env, app });
  const [isGranting, setIsGranting] = useState(false);
  const [revoked, setRevoked] = useState<{ name: string; role: string }>();
  const denial = say('needsRole', { role: 'admin', place: `*/${app}/*` });
  return (
    <section className="panel app-roles" aria-label={say('appRoles')}>
      <div className="head row">
        <h2 className="grow">{say('appRoles')}</h2>
        <WriteButton className="button" onClick={() => setIsGranting(true)}>
          {say('usersGrant')}
        </WriteButton>
      </div>
      <Failure error={error} retry={() => void refetch()} />
      {isPending && <Skeleton rows={1} />}
      <ul className="list">
        {users?.length === 0 && <li className="dim">{say('usersNoRoles')}</li>}
        {users?.map(({ name, roles }) => (
          <li key={name}>
            <strong>{name}</strong>
            <div className="user-roles">
              {roles.map((role) => (
                <RoleChip
                  key={role}
                  name={name}
                  role={role}
                  reason={canDelegate(grants, role) ? undefined : denial}
                  revoke={() => setRevoked({ name, role })}
                />
              ))}
            </div>
          </li>
        ))}
        <li className="small dim">{say('appRolesHint', { env })}</li>
      </ul>
      {isGranting && <GrantAppRole env={env} app={app} onClose={() => setIsGranting(false)} />}
      {revoked !== undefined && <RevokeRole {...revoked} onClose={() => setRevoked(undefined)} />}
    </section>
  );
}

function usersOfApp(users: readonly User[], { env, app }: AppName): readonly User[] {
  const applies = (role: string): boolean => {
    const grant = parseGrant(role);
    return grant?.app === app && ['*', env].includes(grant.env);
  };
  return users
    .map(({ name, roles }) => ({ name, roles: roles.filter(applies) }))
    .filter(({ roles }) => roles.length > 0);
}

/** The username has no suggestions, because an app's admin cannot list the users of other teams. */
function GrantAppRole({ env, app, onClose }: AppName & { readonly onClose: () => void }): ReactElement {
  const { say } = useTexts();
  const { grants = [] } = useQuery(read.session()).data ?? {};
  const { data: namespaces = [] } = useQuery(read.namespaces(env, app));
  const [name, setName] = useState('');
  const [role, setRole] = useState<ConfigRole>('viewer');
  const [chosenEnv, setChosenEnv] = useState(env);
  const [namespace, setNamespace] = useState('');
  const canGrantAll = canDelegate(grants, formatGrant({ role, env: '*', app, namespace: '*' }));
  const wanted = { role, env: chosenEnv, app, namespace: namespace.trim() || '*' };
  return (
    <FormDialog
      title={say('appRolesGrant', { app })}
      action={say('usersGrant')}
      run={(options) => center().users.grantRole(name.trim(), formatGrant(wanted), options)}
      onClose={onClose}
    >
      <TextField
        label={say('loginName')}
        hint={say('appRolesNameHint')}
        required
        value={name}
        set={setName}
      />
      <RoleSelect kinds={configRoles} value={role} set={setRole} />
      <div className="field-pair">
        <label className="text-field">
          <span className="small dim">{say('env')}</span>
          <select className="field" value={chosenEnv} onChange={({ target }) => setChosenEnv(target.value)}>
            <option>{env}</option>
            {canGrantAll && <option value="*">{say('appRolesAllEnvs')}</option>}
          </select>
        </label>
        <TextField
          label={say('namespace')}
          placeholder="*"
          suggestions={namespaces.map((each) => each.namespace)}
          value={namespace}
          set={setNamespace}
        />
        <p className="small dim">
          {say(role === 'admin' && chosenEnv !== '*' ? 'usersAdminHint' : 'usersScopeHint')}
        </p>
      </div>
    </FormDialog>
  );
}
