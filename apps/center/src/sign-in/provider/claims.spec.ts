import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { jobOf, siteOf } from '../pipelines/ci-claims.js';
import { ruleOf } from '../pipelines/rule-input.js';
import { preferredNameOf, profileOf, verifiedDomainOf } from './claims.js';
import { checkProviderUrl } from './issuers.js';

const rule = { name: 'a', provider: 'github', audience: 'a', project: '1', environment: 'a' } as const;

it.each([
  [{ groups: 'ops' }, 'groups', { groups: ['group:ops'] }],
  [{ groups: [] }, 'groups', { groups: [] }],
  [{ groups: ['ops', 'o\nps', 'Ops'] }, 'groups', { groups: ['group:Ops', 'group:ops'] }],
  [{ 'https://example.com/groups': ['ops'] }, 'https://example.com/groups', { groups: ['group:ops'] }],
  [{ hasgroups: true }, 'groups', { groups: [], groupsProblem: 'overage' }],
  [{ groups: [{ id: 1 }] }, 'groups', { groups: [], groupsProblem: 'invalid-claim' }],
  [{}, 'constructor.name', { groups: [], groupsProblem: 'missing-claim' }],
  [{ groups: ['ops'] }, '', { groups: [] }],
])('reads the groups of %j under %j', (claims, claim, profile) => {
  expect(profileOf(claims, {}, claim)).toEqual(profile);
});

it.each([
  [{ preferred_username: 'Zoë B' }, 'person:zoe-b'],
  [{ preferred_username: '运维', email: 'ops@example.com' }, 'person:ops@example.com'],
  [{ sub: 'directory|17' }, 'person:directory-17'],
  [{ preferred_username: 'ann', email: 'a@example.com', email_verified: false }, 'person:ann'],
  [{ sub: '1', email: 'a@example.com', name: 'b＠example.com', email_verified: 'false' }, 'person:1'],
])('names %j %s', (claims, name) => {
  expect(preferredNameOf(claims)).toBe(name);
});

const verified = { email: 'a@example.com', email_verified: true };

it.each([
  [{ email: 'a@other.example' }, verified, 'example.com'],
  [{ email: 'a@example.com' }, { email_verified: true }, undefined],
  [{ email: 'a@example.com', xms_edov: true }, {}, 'example.com'],
  [verified, { email_verified: false }, undefined],
  [{ ...verified, email: 'a@example.com@other.example' }, {}, undefined],
  [{ ...verified, iss: 'https://accounts.google.com' }, {}, undefined],
  [{ ...verified, iss: 'https://accounts.google.com', hd: 'example.com' }, {}, 'example.com'],
])('finds the verified domain in %j and %j', (idToken, userInfo, domain) => {
  expect(verifiedDomainOf(idToken, userInfo)).toBe(domain);
});

it.each([
  [undefined, 'https://github.com'],
  ['https://token.actions.githubusercontent.com/company', 'https://github.com'],
  ['https://git.example.com/_services/token', 'https://git.example.com'],
])('links the runs of the issuer %s to %s', (issuer, site) => {
  expect(siteOf(ruleOf({ ...rule, issuer }))).toBe(site);
});

it.each([
  'http://login.example.com',
  'http://127.0.0.1.example.com',
  'https://a:b@example.com',
  'javascript:1',
  '',
])('rejects the provider URL %j', (url) => expect(() => checkProviderUrl(url)).toThrow('https://'));

it('turns any claims into a safe name, groups and run', async () => {
  const names = [
    'preferred_username',
    'email',
    'name',
    'sub',
    'groups',
    '_claim_names',
    'repository',
    'run_id',
    'actor',
  ];
  const anyClaims = fc.dictionary(
    fc.constantFrom(...names),
    fc.oneof(fc.jsonValue(), fc.string({ unit: 'binary' })),
  );
  const property = fc.property(anyClaims, (claims) => {
    expect(preferredNameOf(claims)).toMatch(/^person:[\w.@+-]{1,80}$/);
    for (const group of profileOf(claims, claims, 'groups').groups) expect(group).toMatch(/^group:\P{Cc}+$/u);
    expect(jobOf(ruleOf(rule), { ...claims, actor_id: 1 }).run?.login).toBe('ci:github.com:1');
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});
