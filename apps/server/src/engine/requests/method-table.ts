import { authMethods } from './auth/auth.js';
import { clientsMethods } from './clients/list-clients.js';
import { clusterMethods } from './cluster/cluster.js';
import { electionMethods } from './concurrency/election.js';
import { lockMethods } from './concurrency/lock.js';
import { healthMethods } from './health.js';
import { kvMethods } from './kv/kv.js';
import { leaseMethods } from './lease/lease.js';
import { maintenanceMethods } from './maintenance/maintenance.js';
import { type MethodDefinition } from './method-definition.js';
import { watchMethods } from './watch/watch.js';

/**
 * Every method that a member serves. gRPC, the JSON API and their documentation are all made from this table.
 */
export const methodTable: readonly MethodDefinition[] = [
  ...kvMethods,
  ...watchMethods,
  ...leaseMethods,
  ...clusterMethods,
  ...maintenanceMethods,
  ...authMethods,
  ...lockMethods,
  ...electionMethods,
  ...clientsMethods,
  ...healthMethods,
];
