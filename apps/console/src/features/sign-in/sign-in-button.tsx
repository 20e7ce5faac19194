import './sign-in.css';
import { type ReactElement } from 'react';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { startSignIn } from './code-flow.js';

export function SignInButton({ text }: { readonly text: string }): ReactElement {
  const { mutate, isPending, error } = useWrite({ mutationFn: startSignIn });
  // This callback runs after the mutation has ended. Leaving earlier would ask about unsaved changes.
  const start = (): void => mutate(undefined, { onSuccess: (url) => location.assign(url) });
  return (
    <>
      <Failure error={error} />
      <button
        type="button"
        className="button primary sign-in-button"
        autoFocus
        disabled={isPending}
        onClick={start}
      >
        <span className="cut">{text}</span>
      </button>
    </>
  );
}
