import { type ReactElement } from 'react';
import { AppInstances } from '../instances/app-instances.js';
import { useAppName } from './home-queries.js';

export function InstancesTab(): ReactElement {
  return <AppInstances {...useAppName()} />;
}
