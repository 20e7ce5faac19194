import '../../features/sign-in/sign-in.css';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { center, read } from '../../data/center.js';
import { refreshed, settingsIntervalMs } from '../../data/freshness.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { AccountLinks } from './account-links.js';
import { PipelineRules } from './pipeline-rules.js';
import { ProviderPanel } from './provider-panel.js';

export function SignInSettingsPage(): ReactElement {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  const isDenied = useDenial('root') !== undefined;
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('signIn')}</h1>
          <p>{say('signInText')}</p>
        </div>
        <Link className="button" to="/-/cli">
          {say('sessionsTitle')}
        </Link>
      </div>
      {isDenied ? (
        <div className="sheet empty">{say('onlyAdministrators', { name: session?.user ?? '' })}</div>
      ) : session?.needsLogin === false ? (
        <div className="sheet empty">{say('signInNeedsAuthentication')}</div>
      ) : (
        <Settings />
      )}
    </>
  );
}

function Settings(): ReactElement {
  const { data, error, isPending, refetch } = useQuery({
    queryKey: ['sign-in'],
    queryFn: () => center().signIn.settings(),
    ...refreshed({ intervalMs: settingsIntervalMs }),
  });
  return (
    <>
      <Failure error={error} retry={() => void refetch()} />
      {isPending && <Skeleton />}
      {data !== undefined && (
        <div className="settings sign-in">
          <ProviderPanel provider={data.provider} />
          <PipelineRules rules={data.rules} />
          <AccountLinks links={data.links} />
        </div>
      )}
    </>
  );
}
