import { type Securing } from '@conclave/center-api';
import { center, queries, read } from '../../data/center.js';
import { useTexts } from '../../texts/texts.js';
import { AdministratorForm } from './administrator-form.js';
import { Enabling } from './enabling.js';
import { countWithoutLogin } from '../../features/access/program-groups.js';
import { Programs } from './programs.js';
import { Step } from './step.js';
import { Tokens } from './tokens.js';
import { WithDetails } from './with-details.js';

/** Leads from an open store to one that asks for logins, without an outage. */
export function OpenStore({ securing }: { readonly securing: Securing }) {
  const { say } = useTexts();
  const { hasAdministrator, clients } = securing;
  const without = countWithoutLogin(clients);
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('secureTitle')}</h1>
          <p>{say('secureText')}</p>
        </div>
      </div>
      <WithDetails securing={securing}>
        <Step
          number={1}
          title={say('administratorTitle')}
          text={say(hasAdministrator ? 'administratorDone' : 'administratorText')}
          isDone={hasAdministrator}
        >
          {hasAdministrator ? undefined : <AdministratorForm create={createAdministrator} />}
        </Step>
        <Step
          number={2}
          title={say('programsTitle')}
          text={
            clients.length === 0
              ? say('programsNone')
              : say(without === 0 ? 'programsReady' : 'programsText', {
                  count: without || clients.length,
                  all: clients.length,
                })
          }
          isDone={clients.length > 0 && without === 0}
        >
          <Programs securing={securing} />
        </Step>
        <Step number={3} title={say('enableTitle')} text={say('enableText')}>
          {hasAdministrator ? <Enabling securing={securing} /> : undefined}
        </Step>
        <Tokens isOptional />
      </WithDetails>
    </>
  );
}

async function createAdministrator(password: string): Promise<void> {
  queries.setQueryData(read.securing().queryKey, await center().createAdministrator({ password }));
}
