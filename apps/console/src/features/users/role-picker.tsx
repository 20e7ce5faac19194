import { configRoles } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useId } from 'react';
import { read } from '../../data/center.js';
import { useTexts } from '../../texts/texts.js';
import { type RoleChoice } from './role-choice.js';

interface Picker {
  readonly choice: RoleChoice;
  readonly set: (choice: RoleChoice) => void;
}

export function RolePicker({
  choice,
  set,
  isOptional = false,
}: Picker & { readonly isOptional?: boolean }): ReactElement {
  const { say } = useTexts();
  const kinds = [...(isOptional ? (['none'] as const) : []), ...configRoles, 'keys', 'root'] as const;
  return (
    <>
      <RoleSelect kinds={kinds} value={choice.kind} set={(kind) => set({ ...choice, kind })} />
      {configRoles.some((role) => role === choice.kind) && <ScopeFields choice={choice} set={set} />}
      {choice.kind === 'keys' && (
        <label>
          <span className="small dim">{say('keyPrefix')}</span>
          <input
            className="field mono"
            placeholder={say('allKeys')}
            spellCheck={false}
            value={choice.prefix}
            onChange={({ target }) => set({ ...choice, prefix: target.value })}
          />
          <span className="small dim">{say('usersKeysHint')}</span>
        </label>
      )}
    </>
  );
}

export function RoleSelect<Kind extends RoleChoice['kind']>({
  kinds,
  value,
  set,
}: {
  readonly kinds: readonly Kind[];
  readonly value: Kind;
  readonly set: (kind: Kind) => void;
}): ReactElement {
  const { say } = useTexts();
  return (
    <label>
      <span className="small dim">{say('usersRole')}</span>
      <select className="field" value={value} onChange={({ target }) => set(target.value as Kind)}>
        {kinds.map((kind: RoleChoice['kind']) => (
          <option key={kind} value={kind}>
            {say(`usersRole_${kind}`)}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Existing names are only suggestions, because a team can get its role before its app exists. */
function ScopeFields({ choice, set }: Picker): ReactElement {
  const { say } = useTexts();
  const id = useId();
  const envs = (useQuery(read.envs()).data ?? []).map(({ name }) => name);
  const apps = (useQuery(read.apps()).data ?? []).map(({ name }) => name);
  const env = envs.includes(choice.env) ? choice.env : envs[0];
  const { data: namespaces = [] } = useQuery({
    ...read.namespaces(env ?? '', choice.app),
    enabled: env !== undefined && apps.includes(choice.app),
  });
  const names = { env: envs, app: apps, namespace: namespaces.map(({ namespace }) => namespace) };
  return (
    <>
      <div className="role-scope">
        {(['env', 'app', 'namespace'] as const).map((field) => (
          <div key={field}>
            <label>
              <span className="small dim">{say(field)}</span>
              <input
                className="field mono"
                required
                list={id + field}
                autoComplete="off"
                spellCheck={false}
                // Browsers suggest only names that contain the value, so `*` is shown as a placeholder.
                {...(field === 'app'
                  ? { value: choice.app }
                  : { required: false, placeholder: '*', value: choice[field] === '*' ? '' : choice[field] })}
                onChange={({ target: { value } }) =>
                  set({ ...choice, [field]: value || (field === 'app' ? '' : '*') })
                }
              />
            </label>
            <datalist id={id + field}>
              {['*', ...names[field]].map((name) => (
                <option key={name} value={name} />
              ))}
            </datalist>
          </div>
        ))}
      </div>
      <p className="small dim">
        {say(choice.kind === 'admin' && choice.env !== '*' ? 'usersAdminHint' : 'usersScopeHint')}
      </p>
    </>
  );
}
