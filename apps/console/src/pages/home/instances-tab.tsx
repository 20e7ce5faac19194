import { type ReactElement } from 'react';
import { AppInstances } from '../../features/instances/app-instances.js';
import { useAppName } from '../../data/home-queries.js';

export function InstancesTab(): ReactElement {
  return <AppInstances {...useAppName()} />;
}
