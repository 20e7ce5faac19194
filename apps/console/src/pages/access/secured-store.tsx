import { type Securing } from '@conclave/center-api';
import { Copyable } from '../../parts/copyable.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { useAccessSearch } from './access-search.js';
import { wayBack } from '../../parts/shell-commands.js';
import { Programs } from './programs.js';
import { Tokens } from './tokens.js';
import { WithDetails } from './with-details.js';

/** The page of a store with authentication: its clients, the refused logins and the tokens of the apps. */
export function SecuredStore({ securing }: { readonly securing: Securing }) {
  const { say } = useTexts();
  const { go } = useAccessSearch();
  const refused = securing.clients.filter(({ refusal }) => refusal !== undefined).length;
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('accessTitle')}</h1>
          <p>{say('accessText')}</p>
        </div>
        <WriteButton className="button" onClick={() => go({ token: 'new' })}>
          {say('newToken')}
        </WriteButton>
      </div>
      {securing.areClientsUnknown === true && <div className="notice">{say('clientsUnknown')}</div>}
      <WithDetails securing={securing}>
        {securing.areClientsUnknown !== true && (
          <section aria-label={say('program')}>
            <h2>{say('programs')}</h2>
            <p className="dim">
              {say(refused === 0 ? 'nobodyRefused' : 'refusedLately', { count: refused })}
            </p>
            <div className="step-body">
              <Programs securing={securing} />
            </div>
          </section>
        )}
        <Tokens />
        <section aria-label={say('wayBackTitle')}>
          <h2>{say('wayBackTitle')}</h2>
          <p className="dim">{say('wayBackText')}</p>
          <Copyable text={wayBack} />
        </section>
      </WithDetails>
    </>
  );
}
