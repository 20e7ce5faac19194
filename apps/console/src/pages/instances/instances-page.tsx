import { useParams } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';
import { InstanceBrowser } from '../../features/instances/instance-browser.js';

/** The instances of all apps in an environment. */
export function InstancesPage(): ReactElement {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  return (
    <>
      <div className="title">
        <h1 className="grow">{say('instancesTitle')}</h1>
      </div>
      <InstanceBrowser key={env} env={env} />
    </>
  );
}
