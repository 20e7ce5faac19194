import { domainToASCII } from 'node:url';
import { CenterError, type ConfigureProvider, type SignInRestriction } from '@conclave/center-api';
import { invalid } from '../../identity/users/user-input.js';
import { type ProviderIdentity } from './code-flow.js';

/** Applies root's input to the stored restriction. Undefined if everyone can sign in. @throws CenterError `invalid` */
export function restrictionOf(
  input: ConfigureProvider,
  groupsClaim: string,
  stored: SignInRestriction | undefined,
): SignInRestriction | undefined {
  const allowedDomains = [...new Set(input.allowedDomains?.map(domainOf) ?? stored?.allowedDomains)];
  const allowedGroups = [...new Set(input.allowedGroups?.map(groupOf) ?? stored?.allowedGroups)];
  if (allowedGroups.length > 0 && groupsClaim === '')
    throw invalid(
      'groupsClaim',
      'a restriction to groups needs a groups claim; set one, or allow all groups',
    );
  return allowedDomains.length + allowedGroups.length === 0 ? undefined : { allowedDomains, allowedGroups };
}

/** Any account at the provider can get this far, so the error does not list what is allowed. @throws CenterError `forbidden` */
export function checkAllowed(
  restriction: SignInRestriction,
  identity: ProviderIdentity,
  contact: string,
): void {
  const reason = denialOf(restriction, identity);
  if (reason === undefined) return;
  const message = `sign-in is restricted, and ${reason}; use another account, or contact ${contact}`;
  throw new CenterError({ code: 'forbidden', message });
}

function denialOf(
  { allowedDomains, allowedGroups }: SignInRestriction,
  { verifiedDomain, profile: { groups, groupsProblem } }: ProviderIdentity,
): string | undefined {
  if (allowedDomains.length > 0) {
    if (verifiedDomain === undefined) return 'the provider did not confirm your email address';
    if (!allowedDomains.includes(verifiedDomain)) return `the domain ${verifiedDomain} is not allowed`;
  }
  if (allowedGroups.length === 0 || allowedGroups.some((name) => groups.includes(`group:${name}`)))
    return undefined;
  return groupsProblem === undefined
    ? 'you are in no allowed group'
    : `the provider sent no usable groups (${groupsProblem})`;
}

function domainOf(text: string): string {
  const name = text.trim();
  const domain = /^[\p{L}\p{M}\p{N}.-]+$/u.test(name) ? domainToASCII(name) : '';
  if (/^[a-z0-9-]+(?:\.[a-z0-9-]+)*$/.test(domain)) return domain;
  throw invalid('allowedDomains', "name each domain in full, such as example.com, without '@' or wildcards");
}

/** A name is never altered, because it could then equal another group's. */
function groupOf(name: string): string {
  if (/^\P{Cc}+$/u.test(name)) return name;
  throw invalid('allowedGroups', 'each group is one non-empty value of the groups claim, such as ops');
}
