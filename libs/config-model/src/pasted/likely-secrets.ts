import { isSealed } from '../secrets/sealed-text.js';

/** Only the end of a name counts, so that `TOKEN_TTL` and `PASSWORD_MIN_LENGTH` do not. */
const secretName =
  /(?:password|passwd|passphrase|secret|token|credentials?|(?:api|private|secret|access|encryption|signing|master|app)[_.-]?key(?:[_.-]?base)?|[_.-](?:pass|pwd|salt))(?:[_.-]?(?:base64|b64|hex|pem))?$/i;
const secretValues = [
  /:\/\/[^\s/:@]*:[^\s/@]+@/,
  // A parameter of a URL or a connection string.
  /[?&;]\s*(?:password|pwd|(?:client_)?secret|(?:access_)?token|api_?key|AccountKey)=[^&;\s]/i,
  /PRIVATE KEY-----/,
  // The keys of Stripe, GitHub, GitLab and Slack.
  /^(?:[sr]k_(?:live|test)_|whsec_|ghp_|github_pat_|glpat-|xox[bp]-)\w/,
];
/** A shorter secret occurs in other values by coincidence. */
const distinctiveLength = 8;

export function isSecretName(name: string): boolean {
  return secretName.test(name);
}

/**
 * The names that are not chosen for encryption, but probably should be: the name or the value looks like a
 * credential, or the value contains a chosen one.
 */
export function likelySecrets(values: ReadonlyMap<string, string>, chosen: readonly string[]): string[] {
  const secrets = chosen
    .map((name) => values.get(name) ?? '')
    .filter(({ length }) => length >= distinctiveLength);
  const isLikely = (name: string, value: string): boolean =>
    isSecretName(name) ||
    secretValues.some((pattern) => pattern.test(value)) ||
    secrets.some((secret) => value.includes(secret));
  return [...values]
    .filter(([name, value]) => !chosen.includes(name) && !/^(?:true|false|)$/.test(value) && !isSealed(value))
    .flatMap(([name, value]) => (isLikely(name, value) ? [name] : []));
}
