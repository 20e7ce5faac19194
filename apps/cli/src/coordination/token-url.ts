import { type NewAppToken, revealKeyForUrl, tokenUrl, type TokenUrlOptions } from '@conclave/center-api';
import { certificatesIn, formatConnectionUrl, objectionToFlags } from '@conclave/config-model';
import { type ConfigSession } from '../config/base/session.js';
import { UsageError } from '../exit-codes.js';

export interface UrlFlags {
  readonly url?: boolean;
  readonly endpoints?: readonly string[];
  readonly namespaces?: readonly string[];
  readonly prefix?: string;
  readonly vars?: readonly string[];
  readonly varsFile?: string;
}

type UrlChoices = Pick<TokenUrlOptions, 'endpoints' | 'namespaces' | 'prefix' | 'vars' | 'varsFile'>;

/**
 * Does everything for `--url` that can fail, because the secret of a token is lost if an error follows its creation.
 * Returns the function that completes the URL.
 *
 * @throws CenterError
 */
export async function prepareUrl(
  { center, env, terminal, url: centerUrl, tls }: ConfigSession,
  app: string,
  choices: UrlChoices,
): Promise<(created: NewAppToken) => string> {
  const key = await revealKeyForUrl(center, { env, app });
  const ca = certificatesIn(tls?.ca?.toString() ?? '');
  return (created) => {
    const { url, isCaMissing, mayBeUnreachable } = tokenUrl(created, { ...choices, centerUrl, key, ca });
    if (key === undefined)
      terminal.tell(
        'warning: the URL cannot decrypt secrets, because the config center has no keyring; create another URL once it has one',
      );
    if (isCaMissing)
      terminal.tell(
        'warning: the URL has no CA certificate; if the members use a private CA, create another with --cacert',
      );
    if (mayBeUnreachable)
      terminal.tell(
        `warning: the URL has the members' advertised addresses, not ${new URL(centerUrl).host}; if your app cannot reach them, create another with --endpoints`,
      );
    return url;
  };
}

/** Checks the flags for the URL. Undefined without `--url`. @throws UsageError */
export function urlChoices(session: ConfigSession, app: string, flags: UrlFlags): UrlChoices | undefined {
  if (flags.url !== true) {
    const stray = (['endpoints', 'namespaces', 'prefix', 'vars', 'varsFile'] as const).find(
      (name) => name in flags,
    );
    if (stray !== undefined)
      throw new UsageError(`--${stray.replace('File', '-file')} needs --url; no token was created`);
    return undefined;
  }
  const { protocol } = new URL(session.url);
  const objection = objectionToFlags(flags);
  if (objection !== undefined) throw new UsageError(objection);
  const endpoints = flags.endpoints?.map((one) => (one.includes('://') ? one : `${protocol}//${one}`));
  const namespaces = flags.namespaces?.map((name) => (name.includes('/') ? name : `${app}/${name}`));
  const { prefix, vars, varsFile } = flags;
  try {
    formatConnectionUrl({ endpoints: endpoints ?? ['http://localhost'], namespaces, prefix, vars, varsFile });
  } catch (error) {
    throw new UsageError(`no token was created: ${(error as Error).message.replace(/; correct it.*/, '')}`);
  }
  return { endpoints, namespaces, prefix, vars, varsFile };
}
