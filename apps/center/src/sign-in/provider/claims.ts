import { type Profile } from '@conclave/center-api';

export type Claims = Readonly<Record<string, unknown>>;

const groupsMax = 2_000;
const groupLengthMax = 255;

/** It has only characters that are safe in a shell, and that cannot imitate the letters of another script. */
export function preferredNameOf(idToken: Claims, userInfo: Claims = {}): string {
  const claims = { ...userInfo, ...idToken };
  const names = ['preferred_username', 'email', 'name', 'sub'].map((claim) =>
    (textOf(claims[claim]) ?? '')
      .normalize('NFKD')
      .replace(/\p{M}/gu, '')
      .toLowerCase()
      .replace(/[^\w.@+-]+/g, '-')
      .slice(0, 80),
  );
  // Providers copy the address into the other claims, and its holder can often edit those.
  const usable = isUnverified(idToken, userInfo) ? names.filter((name) => !name.includes('@')) : names;
  return `person:${usable.find((name) => /[a-z0-9]/.test(name)) ?? 'user'}`;
}

/** Some providers send booleans as strings. Others omit the claim, which is not a denial. */
function isUnverified(...sources: readonly Claims[]): boolean {
  return sources.some((claims) => claims['email_verified'] === false || claims['email_verified'] === 'false');
}

export function profileOf(idToken: Claims, userInfo: Claims, groupsClaim: string): Profile {
  const { name, email } = { ...userInfo, ...idToken };
  return {
    displayName: textOf(name),
    // Admins identify a person by the address when they grant roles.
    email: isUnverified(idToken, userInfo) ? undefined : textOf(email),
    ...groupsOf([idToken, userInfo], groupsClaim),
  };
}

/** The address's domain, if the token or response that has the address also confirms it. */
export function verifiedDomainOf(idToken: Claims, userInfo: Claims): string | undefined {
  // A private Google account can have a company's address, also after its holder has left. It lacks this claim.
  const isPrivate = idToken['iss'] === 'https://accounts.google.com' && idToken['hd'] === undefined;
  if (isPrivate || isUnverified(idToken, userInfo)) return undefined;
  // Entra ID has its own claim for this.
  const email = [idToken, userInfo].find(
    (claims) =>
      [claims['email_verified'], claims['xms_edov']].some((value) => value === true || value === 'true') &&
      claims['email'] !== undefined,
  )?.['email'];
  return typeof email === 'string' ? /^[^@]+@([\w.-]+)$/.exec(email)?.[1]?.toLowerCase() : undefined;
}

/** A claim as one short line. Some providers send IDs as numbers. */
export function textOf(value: unknown): string | undefined {
  if (typeof value !== 'string' && !Number.isSafeInteger(value)) return undefined;
  return (
    String(value)
      .slice(0, 200)
      .replace(/[\p{Cc}\p{Cf}\p{Cs}]/gu, '')
      .trim() || undefined
  );
}

function groupsOf(sources: readonly Claims[], claim: string): Pick<Profile, 'groups' | 'groupsProblem'> {
  if (claim === '') return { groups: [] };
  const found = sources
    .map((claims) => valueAt(claims, claim) ?? undefined)
    .filter((value) => value !== undefined);
  if (found.length === 0) {
    // Entra ID replaces the claim with a reference to its own API.
    const isOmitted = sources.some(
      (each) => each['hasgroups'] === true || member(each['_claim_names'], claim) !== undefined,
    );
    return { groups: [], groupsProblem: isOmitted ? 'overage' : 'missing-claim' };
  }
  const names = [...new Set(found.flat())];
  if (names.length > groupsMax) return { groups: [], groupsProblem: 'overage' };
  if (!names.every((name) => typeof name === 'string')) return { groups: [], groupsProblem: 'invalid-claim' };
  // A name is never altered, because it could then equal another group's. No store user has one of the omitted names.
  const usable = names.filter(
    (name) => name !== '' && name.length <= groupLengthMax && !/[\p{Cc}\p{Cs}]/u.test(name),
  );
  return { groups: usable.map((name) => `group:${name}`).sort() };
}

/** A claim's own name takes precedence over a path, because names such as URLs contain dots. */
function valueAt(claims: Claims, path: string): unknown {
  return member(claims, path) ?? path.split('.').reduce<unknown>(member, claims);
}

function member(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, name)
    ? (value as Claims)[name]
    : undefined;
}
