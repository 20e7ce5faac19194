import { type ReactElement } from 'react';
import { InstanceBrowser } from './instance-browser.js';

/** The body of an app's Instances tab. Its route must validate the query with `instancesSearch`. */
export function AppInstances({ env, app }: { readonly env: string; readonly app: string }): ReactElement {
  return <InstanceBrowser key={`${env}/${app}`} env={env} app={app} />;
}
