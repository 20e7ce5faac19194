import { type Report } from '../instance/taken-releases.js';

/** Names one run of an instance. The report of an unsupported instance may lack its start time and build. */
export interface Identity {
  readonly app: string;
  readonly instance: string;
  readonly startedAt?: number | undefined;
  readonly build?: string | undefined;
}

export function identityOf({ id: { app, instance }, row: { startedAt, build } }: Report): Identity {
  return { app, instance, startedAt, build };
}

export function nameOf({ app, instance }: Identity): string {
  return JSON.stringify([app, instance]);
}

export function processOf(identity: Identity): string {
  return `${nameOf(identity)}${identity.startedAt}`;
}

export function buildOf({ app, build }: Pick<Identity, 'app' | 'build'>): string {
  return JSON.stringify([app, build?.slice(0, 200)]);
}
