import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { read } from '../data/center.js';

interface Connection {
  readonly isLost: boolean;
  readonly isOutOfService: boolean;
  /** Why the connection is lost. */
  readonly error: Error | null;
  readonly answeredAt: number;
}

/** Whether the config center answers, and the time of its last answer. */
export function useConnection(): Connection {
  // A component that appears because of the error must not repeat the request. The query's interval does that.
  const query = useQuery({ ...read.envs(), retryOnMount: false });
  // Before its first success, a query clears its error for each new request.
  const isLost = query.isError || (query.isPending && query.errorUpdateCount > 0);
  const [lastError, setLastError] = useState(query.error);
  if (query.isError && query.error !== lastError) setLastError(query.error);
  const error = isLost ? lastError : null;
  // The member responds in place of its center, with the code of any other outage.
  const isOutOfService = error?.message.includes(' is out of service') === true;
  return { isLost, isOutOfService, error, answeredAt: query.dataUpdatedAt };
}
