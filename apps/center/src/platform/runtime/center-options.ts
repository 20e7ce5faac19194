import { getConfigToken } from '@nestjs/config';
import { type ProxySettings } from '../outgoing/proxy-settings.js';

/** The settings of a config center. Services inject them with `@Inject(centerOptionsToken)`. */
export interface CenterOptions {
  /** The version of this program. */
  readonly version: string;
  readonly history?: { readonly releases: number; readonly auditDays: number };
  /** The database for search and audit: the path of an SQLite file, or `postgres://…`. */
  readonly index?: string;
  /** The folder that a member has created for its center. */
  readonly memberFolder?: string;
  /** The file with the one-time link for the first administrator. Undefined when the member also serves a store without users. */
  readonly administratorLink?: string;
  /** Host names under which users open the console through a proxy. */
  readonly publicHosts?: readonly string[];
  /** Where to find the CA for connection URLs. A standalone center has no `certFile`, only the CA that it trusts. */
  readonly certificates?: { readonly certFile?: string; readonly caFiles: readonly string[] } | undefined;
  /** The file with the master keys. With `isDefault`, a single member generates it with the first secret. */
  readonly keyring?: { readonly file: string; readonly isDefault?: boolean };
  /** Undefined: requests are sent directly, whatever the environment's variables say. */
  readonly proxy?: ProxySettings | undefined;
}

export const centerOptionsNamespace = 'center';
export const centerOptionsToken = getConfigToken(centerOptionsNamespace);
