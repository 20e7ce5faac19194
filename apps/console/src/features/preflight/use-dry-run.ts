import { type PreflightOptions } from '@conclave/center-api';
import { useQuery, type UseQueryOptions, type UseQueryResult } from '@tanstack/react-query';
import { useRef } from 'react';
import { snapshot } from '../../data/freshness.js';

/** The options that can lock an account or end an instance. Only a click may set them, never an automatic refetch. */
type ExplicitOptions = Pick<PreflightOptions, 'connect' | 'again'>;

export type DryRun<T> = UseQueryResult<T> & {
  /** Repeats the dry run, with these options for one request. */
  readonly repeat: (options: ExplicitOptions) => void;
};

/** The dry run of a release, rollback or restore. */
export function useDryRun<T>(
  send: (preflight: PreflightOptions) => Promise<T>,
  options: Pick<UseQueryOptions<T>, 'queryKey' | 'enabled' | 'placeholderData'>,
): DryRun<T> {
  const explicit = useRef<ExplicitOptions>({});
  const query = useQuery({
    ...options,
    queryFn: () => {
      const preflight = { block: true, ...explicit.current };
      explicit.current = {};
      return send(preflight);
    },
    retry: false,
    // Instances come and go, so a result counts only while its page is open.
    ...snapshot,
  });
  const repeat = (once: ExplicitOptions): void => {
    explicit.current = once;
    void query.refetch();
  };
  return { ...query, repeat };
}
