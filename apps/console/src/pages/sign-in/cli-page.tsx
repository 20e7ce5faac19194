import '../../features/sign-in/sign-in.css';
import { type CliLoginRequest } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type FormEvent, type ReactElement, useState } from 'react';
import { useWrite } from '../../data/use-write.js';
import { shellWord } from '../../parts/shell-commands.js';
import { basePath } from '../../data/base-path.js';
import { center, queries, read } from '../../data/center.js';
import { Copyable } from '../../parts/copyable.js';
import { Failure } from '../../parts/failure.js';
import { NarrowTitle } from '../../parts/narrow-title.js';
import { TextField } from '../../parts/text-field.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { SessionList } from './session-list.js';

/** Confirms the code of `conclave login`, and lists sessions. It needs a login but no role. */
export function CliPage(): ReactElement {
  const { say } = useTexts();
  const { data: session, error, refetch } = useQuery(read.session());
  return (
    <main className="narrow">
      <NarrowTitle title={say('cliTitle')} text={say('cliText')} />
      <Failure error={error} retry={() => void refetch()} />
      <div className="settings sign-in">
        {session?.needsLogin === false && <p className="notice">{say('cliNotNeeded')}</p>}
        {session?.user !== undefined && (
          <>
            <CliLogin user={session.user} />
            <SessionList isRoot={session.isAdministrator === true} />
          </>
        )}
        <Link to="/" className="link">
          {say('backToConsole')}
        </Link>
      </div>
    </main>
  );
}

/** The code is never read from the URL: a link could otherwise get another user's login confirmed. */
function CliLogin({ user }: { readonly user: string }): ReactElement {
  const { say } = useTexts();
  const [code, setCode] = useState('');
  const lookup = useWrite({
    mutationFn: (typed: string) => center().sessions.findCliLogin(typed),
    // This page has no live connection that would report an expired session.
    onError: () => void queries.invalidateQueries({ queryKey: ['session'] }),
  });
  const decision = useWrite({
    mutationFn: (isConfirmed: boolean) => center().sessions.decideCliLogin(lookup.variables!, isConfirmed),
    onSuccess: () => setCode(''),
    onSettled: () => {
      lookup.reset();
      void queries.invalidateQueries({ queryKey: ['sessions'] });
    },
  });
  if (lookup.isSuccess)
    return (
      <Confirmation
        user={user}
        request={lookup.data}
        isPending={decision.isPending}
        decide={decision.mutate}
      />
    );
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    decision.reset();
    lookup.mutate(code);
  };
  return (
    <form className="panel" onSubmit={submit}>
      <div className="body">
        {decision.isSuccess && (
          <p role="status" className="notice good">
            {say(decision.variables ? 'cliConfirmed' : 'cliDenied')}
          </p>
        )}
        <Copyable text={`conclave login ${shellWord(location.origin + basePath)}`} />
        <div className="row cli-code">
          <TextField
            label={say('cliCode')}
            placeholder="XXXX-XXXX"
            required
            autoFocus
            maxLength={32}
            value={code}
            set={setCode}
          />
          <button type="submit" className="button primary" disabled={lookup.isPending}>
            {say('cliContinue')}
          </button>
        </div>
        <Failure error={lookup.error ?? decision.error} />
      </div>
    </form>
  );
}

interface ConfirmationProps {
  readonly user: string;
  readonly request: CliLoginRequest;
  readonly isPending: boolean;
  readonly decide: (isConfirmed: boolean) => void;
}

/** Neither button gets the focus, so that a repeated Enter decides nothing. */
function Confirmation({ user, request, isPending, decide }: ConfirmationProps): ReactElement {
  const { say, language } = useTexts();
  const { address, ownAddress, requestedAt } = request;
  return (
    <section className="panel">
      <div className="body">
        <p className="notice" role="alert">
          {say('cliWarning', { name: user })}
        </p>
        <dl className="sign-in-facts">
          <dt>{say('cliAddress')}</dt>
          <dd className="mono">{address}</dd>
          <dt>{say('cliOwnAddress')}</dt>
          <dd className="mono">{ownAddress}</dd>
          <dt>{say('cliRequestedAt')}</dt>
          <dd>{exact(requestedAt, language)}</dd>
        </dl>
        {address === ownAddress ? (
          <p className="small dim">{say('cliSameAddress')}</p>
        ) : (
          <p className="notice bad">{say('cliOtherAddress')}</p>
        )}
        <div className="row">
          <button type="button" className="button primary" disabled={isPending} onClick={() => decide(true)}>
            {say('cliConfirm')}
          </button>
          <button type="button" className="button" disabled={isPending} onClick={() => decide(false)}>
            {say('cliDeny')}
          </button>
        </div>
      </div>
    </section>
  );
}
