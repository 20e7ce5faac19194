import { type FormEvent, useState } from 'react';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { isPossible, NewPassword } from '../../parts/new-password.js';

/** Asks for the password of the user root. */
export function AdministratorForm({
  create,
  autoFocus = false,
}: {
  readonly create: (password: string) => Promise<void>;
  /** True on a page that has nothing else. */
  readonly autoFocus?: boolean;
}) {
  const { say } = useTexts();
  const [password, setPassword] = useState('');
  const making = useWrite({ mutationFn: create });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    making.mutate(password);
  };
  return (
    <>
      <Failure error={making.error} />
      <form className="panel body form administrator" onSubmit={submit}>
        <label>
          <span className="small dim">{say('loginName')}</span>
          {/* Password managers save this name with the password. */}
          <input className="field" readOnly tabIndex={-1} autoComplete="username" value="root" />
        </label>
        <NewPassword label={say('loginPassword')} value={password} set={setPassword} autoFocus={autoFocus} />
        <button type="submit" className="button primary" disabled={!isPossible(password) || making.isPending}>
          {say('createAdministrator')}
        </button>
      </form>
    </>
  );
}
