import { type Context } from '../connection/context-file.js';

/** A context as commands print it. It has no session token. */
export interface ContextSummary extends Pick<Context, 'name' | 'centers' | 'endpoints'> {
  readonly isCurrent: boolean;
  readonly env: string;
  readonly user: string | undefined;
  readonly expiresAt: number | undefined;
}

export function summaryOf(
  { name, centers, endpoints, env = 'dev', session }: Context,
  isCurrent: boolean,
): ContextSummary {
  return { name, isCurrent, centers, endpoints, env, user: session?.user, expiresAt: session?.expiresAt };
}
