import { AsyncLocalStorage } from 'node:async_hooks';

/** The client of the HTTP request that is being handled. The member logs it with changes to users and roles. */
export const requestClient = new AsyncLocalStorage<{
  readonly user: string | undefined;
  readonly address: string;
}>();
