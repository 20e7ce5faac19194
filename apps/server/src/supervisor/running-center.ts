import { type CenterSample, type KeptHistory, type ProxySettings } from '@conclave/center/member';
import { type JobStatus } from '@conclave/center-api';

/** The environment variable with these parameters, as JSON. */
export const placeVariable = 'CONCLAVE_MEMBER_CENTER';

/** The parameters that a member passes to the process of its config center. */
export interface RunningCenter {
  /** The private folder with the Unix sockets of both processes. */
  readonly folder: string;
  /** The host names under which users open the console, from `--host-whitelist`. */
  readonly publicHosts: readonly string[];
  /** The certificate of the client ports, and the files that may contain its CA. Undefined without TLS. */
  readonly certificates?: { readonly certFile: string; readonly caFiles: readonly string[] } | undefined;
  readonly version: string;
  readonly history: KeptHistory;
  /** The database for search and audit. */
  readonly index: string;
  readonly keyring: { readonly file: string; readonly isDefault: boolean };
  readonly proxy?: ProxySettings | undefined;
  /** The file with the link for the first administrator. Undefined when the member also serves a store without users. */
  readonly administratorLink?: string;
}

/** A message from the member to that process, which responds with a heartbeat. */
export const pingMessage = 'ping';
/** The member has left service. The center stops its elected jobs, and responds with `resigned`. */
export const resignMessage = 'resign';

/** The messages from that process to the member. */
export type CenterReport =
  | { readonly kind: 'ready' }
  /** `jobs` and `samples` are absent until the center is ready. */
  | {
      readonly kind: 'heartbeat';
      readonly jobs?: readonly JobStatus[];
      readonly samples?: readonly CenterSample[];
    }
  /** Lease IDs are decimal. */
  | { readonly kind: 'resigned'; readonly leases: readonly string[] }
  | { readonly kind: 'defect'; readonly error: string };
