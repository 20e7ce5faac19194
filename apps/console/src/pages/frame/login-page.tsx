import { type Session } from '@conclave/center-api';
import { type FormEvent, useState } from 'react';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { NarrowTitle } from '../../parts/narrow-title.js';
import { SignInButton } from '../../features/sign-in/sign-in-button.js';
import { useUnsavedInput } from '../../features/unsaved/unsaved-drafts.js';
import { useTexts } from '../../texts/texts.js';

export function LoginPage({ sso }: { readonly sso: Session['sso'] }) {
  const { say } = useTexts();
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  const hasUnsavedInput = useUnsavedInput().length > 0;
  const entering = useWrite({
    mutationFn: () => center().logIn({ name, password }),
    // The cached answers belong to the previous user, or to a page without a login.
    onSuccess: () => queries.resetQueries(),
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    entering.mutate();
  };
  return (
    <main className="narrow login">
      <NarrowTitle title={say('loginTitle')} text={say(sso ? 'loginSsoText' : 'loginText')} />
      {hasUnsavedInput && (
        <p className="notice" role="status">
          {say('loginUnsaved')}
        </p>
      )}
      {sso !== undefined && (
        <>
          <SignInButton text={say('signInWith', { name: sso.label })} />
          <p className="sign-in-other">{say('loginWithPassword')}</p>
        </>
      )}
      <Failure error={entering.error} />
      <form className="panel body form" onSubmit={submit}>
        <label>
          <span className="small dim">{say('loginName')}</span>
          <input
            className="field"
            required
            autoFocus={sso === undefined}
            autoComplete="username"
            value={name}
            onChange={({ target }) => setName(target.value)}
          />
        </label>
        <label>
          <span className="small dim">{say('loginPassword')}</span>
          <input
            className="field"
            type="password"
            autoComplete="current-password"
            value={password}
            onChange={({ target }) => setPassword(target.value)}
          />
        </label>
        <button type="submit" className={sso ? 'button' : 'button primary'} disabled={entering.isPending}>
          {say('logIn')}
        </button>
      </form>
    </main>
  );
}
