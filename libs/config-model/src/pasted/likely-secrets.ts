import { isSealed } from '../secrets/sealed-text.js';

/** Only the end of a name counts, so that `TOKEN_TTL` and `PASSWORD_MIN_LENGTH` do not. */
const secretName =
  /(?:passwords?|passwd|passphrase|secrets?|token|credentials?|(?:api|private|secret|access|encryption|signing|master|app|jwt)[_.-]?keys?(?:[_.-]?base)?|[_.-](?:pass|pwd?|salt))$/i;
/** A suffix that says which secret it is, or how it is encoded, as in `JWT_SECRET_OLD`. */
const qualifier =
  /(?:[_.-]?(?:base64|b64|hex|pem|v?\d{1,2})|[_.-](?:old|new|previous|current|ro|rw|dev|test|staging|prod|production))$/i;
/** Any other kind of key, such as `MAINTENANCE_KEY` or `stripeKey`. */
const keyName = /(?:[_-](?:key|KEY)|[a-z\d_-]Key)$/;
/** Keys that are published, or that identify data. */
const openKeyName =
  /public|publishable|(?:site|cache|partition|sort|primary|foreign|routing|shard|idempotency)[_-]?key$/i;
/** A switch, or a reference such as `${DB_PASSWORD}`, reveals nothing. */
const harmlessValue = /^(?:true|false|\$\{[\w.-]+\}|)$/;
const secretValues = [
  /:\/\/[^\s/:@]*:[^\s/@]+@/,
  // A parameter of a URL or a connection string.
  /[?&;]\s*(?:password|pwd|(?:client_)?secret|(?:access_)?token|api_?key|AccountKey)=[^&;\s]/i,
  /PRIVATE KEY-----/,
  /^Bearer [\w.~+/-]{8}/,
  /^https:\/\/hooks\.slack\.com\/services\//,
  // The keys of Stripe, GitHub, GitLab and Slack.
  /^(?:[sr]k_(?:live|test)_|whsec_|ghp_|github_pat_|glpat-|xox[bp]-)\w/,
];
/** A shorter secret occurs in other values by coincidence. */
const distinctiveLength = 8;

export function isSecretName(name: string): boolean {
  const stem = name.replace(qualifier, '');
  return secretName.test(stem) || (keyName.test(stem) && !openKeyName.test(stem));
}

/** True for cleartext whose name or value looks like a credential. */
export function looksSecret(name: string, value: string): boolean {
  if (harmlessValue.test(value) || isSealed(value)) return false;
  return isSecretName(name) || secretValues.some((pattern) => pattern.test(value));
}

/** Returns a test for cleartext that contains one of these secrets. Its time does not grow with their number. */
export function containmentTest(secrets: Iterable<string>): (value: string) => boolean {
  const distinctive = [...new Set(secrets)].filter(({ length }) => length >= distinctiveLength);
  const byBeginning = Map.groupBy(distinctive, (secret) => secret.slice(0, distinctiveLength));
  return (value) => {
    if (byBeginning.size === 0 || isSealed(value)) return false;
    for (let at = 0; at + distinctiveLength <= value.length; at += 1) {
      const candidates = byBeginning.get(value.slice(at, at + distinctiveLength)) ?? [];
      if (candidates.some((secret) => value.startsWith(secret, at))) return true;
    }
    return false;
  };
}

/**
 * The names that are not chosen for encryption, but probably should be: the name or the value looks like a
 * credential, or the value contains a chosen one.
 */
export function likelySecrets(values: ReadonlyMap<string, string>, chosen: readonly string[]): string[] {
  const containsSecret = containmentTest(chosen.map((name) => values.get(name) ?? ''));
  return [...values]
    .filter(([name, value]) => !chosen.includes(name) && (looksSecret(name, value) || containsSecret(value)))
    .map(([name]) => name);
}
