import { type InstanceState } from '@conclave/center-api';

export const stateTones: Readonly<Record<InstanceState, string>> = {
  unhealthy: 'bad',
  rejected: 'bad',
  missing: 'warn',
  unsupported: 'warn',
  'from-cache': 'warn',
  pending: 'wait',
  'restart-needed': 'warn',
  'up-to-date': '',
};
