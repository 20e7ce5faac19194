import { type ReactElement, useEffect, useState } from 'react';
import { Failure, Skeleton } from '../../parts/failure.js';
import { NarrowTitle } from '../../parts/narrow-title.js';
import { useTexts } from '../../texts/texts.js';
import { finishSignIn, returnUrl } from '../../features/sign-in/code-flow.js';
import { SignInButton } from '../../features/sign-in/sign-in-button.js';

/** The page to which the provider redirects. */
export function CallbackPage(): ReactElement {
  const { say } = useTexts();
  const [failure, setFailure] = useState<Error | 'not-started'>();
  useEffect(() => {
    finishSignIn().then(
      (session) => (session === undefined ? setFailure('not-started') : location.replace(returnUrl())),
      setFailure,
    );
  }, []);
  if (failure === undefined) {
    return (
      <main className="narrow login">
        <NarrowTitle title={say('signingIn')} text={say('signingInText')} />
        <Skeleton rows={1} />
      </main>
    );
  }
  return (
    <main className="narrow login">
      <NarrowTitle title={say('signInFailed')} text={say('signInFailedText')} />
      <Failure error={failure === 'not-started' ? say('signInNotStarted') : failure} />
      <SignInButton text={say('signInAgain')} />
      <p className="sign-in-other">
        <a className="link" href={returnUrl()}>
          {say('backToConsole')}
        </a>
      </p>
    </main>
  );
}
