import { type UnservedMethod } from './method-definition.js';

export const unservedMethods: readonly UnservedMethod[] = [
  { path: '/etcdserverpb.Maintenance/Downgrade', json: ['maintenance/downgrade'] },
];
