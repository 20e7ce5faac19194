import { type Env } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { useEffect } from 'react';
import { read } from '../data/center.js';

const stored = 'conclave.env';

/** The environment that this tab showed last, or else any tab of this browser, or else the first one. */
export function lastEnv(envs: readonly Env[]): string | undefined {
  const last = sessionStorage.getItem(stored) ?? localStorage.getItem(stored);
  return (envs.find(({ name }) => name === last) ?? envs[0])?.name;
}

/**
 * The environment in the URL. On a page of the whole store it is the last one, so that the menu leads back there.
 * Undefined when the store has no environment.
 */
export function useEnv(): string | undefined {
  const { env: shown } = useParams({ strict: false });
  const { data: envs = [] } = useQuery(read.envs());
  const exists = envs.some(({ name }) => name === shown);
  useEffect(() => {
    if (shown !== undefined && exists)
      for (const storage of [sessionStorage, localStorage]) storage.setItem(stored, shown);
  }, [shown, exists]);
  return shown ?? lastEnv(envs);
}
