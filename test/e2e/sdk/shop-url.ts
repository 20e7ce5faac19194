import { onTestFinished, vi } from 'vitest';

/** The `CONCLAVE_URL` that the guides to locks, elections and jobs let their readers set. */
export function shopUrl(address: string): string {
  return `conclave://${address}?env=dev&app=shop&scope=app`;
}

/** The variables of a sample's process. With the `NODE_ENV` of a test, it would not use the URL. */
export function shopVariables(address: string): NodeJS.ProcessEnv {
  return { CONCLAVE_URL: shopUrl(address), NODE_ENV: 'development' };
}

/** Connects the samples that run in this process, until the test ends. */
export function connectSamples(address: string): void {
  vi.stubEnv('CONCLAVE_URL', shopUrl(address));
  onTestFinished(() => void vi.stubEnv('CONCLAVE_URL', undefined));
}

/** The options of a test's client that shares the samples' locks, elections and jobs. */
export const shopScope = { config: { app: 'shop', env: 'dev', cache: false }, scope: 'app' } as const;
