import { useQuery } from '@tanstack/react-query';
import { read } from '../center.js';

/** Whether the config center answers, and the time of its last answer. */
export function useConnection(): {
  readonly isLost: boolean;
  readonly isOutOfService: boolean;
  readonly answeredAt: number;
} {
  const { error, dataUpdatedAt } = useQuery(read.envs());
  // The member responds in place of its center, with the code of any other outage.
  const isOutOfService = error?.message.includes(' is out of service') === true;
  return { isLost: error !== null, isOutOfService, answeredAt: dataUpdatedAt };
}
