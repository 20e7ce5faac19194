import { CenterError, type PipelineLogin, type PipelineSession } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { createLocalJWKSet, decodeJwt, type JWTPayload, jwtVerify } from 'jose';
import { Access } from '../../platform/access/access.js';
import { IdentityRows, type Stored } from '../../platform/access/identity-rows.js';
import { Sessions } from '../../platform/access/sessions.js';
import { Accounts } from '../../platform/member/accounts.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { textOf } from '../provider/claims.js';
import { Issuers } from '../provider/issuers.js';
import { jobOf, matches, rejectionOf } from './ci-claims.js';

const clockToleranceSeconds = 30;
const addRule = 'root can add one: conclave config pipeline add';

/** Exchanges a CI provider's OIDC token for a short session. */
@Injectable()
export class PipelineLogins {
  constructor(
    private readonly rows: IdentityRows,
    private readonly issuers: Issuers,
    private readonly access: Access,
    private readonly accounts: Accounts,
    private readonly sessions: Sessions,
    private readonly clock: CenterClock,
  ) {}

  /** A token works until it expires, because GitLab issues only one per job, and a response can be lost. */
  async logIn({ idToken, rule: wanted }: PipelineLogin, address: string): Promise<PipelineSession> {
    await this.access.checkEnabled();
    const issuer = issuerOf(idToken);
    // The token is not verified yet, so it must not choose the address of a request.
    const rules = (await this.rows.list('rules')).filter(({ row }) => row.issuer === issuer);
    if (rules.length === 0)
      throw rejected(`no pipeline rule has its issuer '${textOf(issuer) ?? ''}'; ${addRule}`);
    const claims = await this.verified(idToken, issuer);
    const { row, key, revision } = chosenRule(rules, claims, wanted ?? undefined);
    const { run } = jobOf(row, claims);
    if (run === undefined) throw rejected("it does not say who triggered the run; check the rule's provider");
    const { exists, authRevision } = await this.accounts.describe(row.user, true);
    if (!exists)
      throw rejected(
        `the user ${row.user} was deleted; root must remove the rule '${row.name}' and add it again`,
      );
    const createdAt = this.clock.wall();
    const expiresAt = createdAt + row.minutes * 60_000;
    const terms = {
      kind: 'pipeline',
      address,
      createdAt,
      expiresAt,
      boundTo: { [key]: String(revision) },
      run,
    } as const;
    const token = await this.sessions.begin({ user: row.user, authRevision, terms });
    return { token, session: await this.access.sessionOf({ authorization: `Bearer ${token}` }) };
  }

  private async verified(idToken: string, issuer: string): Promise<JWTPayload> {
    const keys = await this.issuers.keys(issuer);
    const currentDate = new Date(this.clock.wall());
    const options = { issuer, currentDate, clockTolerance: clockToleranceSeconds, requiredClaims: ['exp'] };
    try {
      return (await jwtVerify(idToken, createLocalJWKSet(keys), options)).payload;
    } catch (error) {
      throw rejected(`${(error as Error).message}; request a new token, and check the config center's clock`);
    }
  }
}

function issuerOf(idToken: string): string {
  try {
    return decodeJwt(idToken).iss ?? '';
  } catch {
    throw rejected("it is not a JWT; send the job's OIDC ID token");
  }
}

/** Any project at the provider can get this far, so an error repeats only the token's own claims. */
function chosenRule(
  rules: readonly Stored<'rules'>[],
  claims: JWTPayload,
  wanted: string | undefined,
): Stored<'rules'> {
  const audiences = [claims.aud ?? []].flat();
  const matching = rules.filter(
    ({ row }) =>
      (wanted ?? row.name) === row.name &&
      audiences.some((audience) => withoutSlash(String(audience)) === withoutSlash(row.audience)) &&
      matches(row, jobOf(row, claims)),
  );
  const reasons = matching.map(({ row }) => rejectionOf(row, jobOf(row, claims)));
  const found = matching.filter((_, at) => reasons[at] === undefined);
  const [first] = found;
  if (first === undefined && matching.length > 0)
    throw rejected(`${reasons[0]}, or ask root to add the rule again with --allow-unprotected`);
  if (first === undefined) {
    const { project, ref, environment, workflow } = jobOf(rules[0]!.row, claims);
    const audience = audiences.join(' ');
    const terms = Object.entries({ name: wanted, audience, project, ref, environment, workflow })
      .filter(([, value]) => textOf(value) !== undefined)
      .map(([name, value]) => `${name} '${textOf(value)}'`);
    throw rejected(`no pipeline rule matches ${terms.join(', ')}; ${addRule}`);
  }
  if (found.every(({ row }) => row.user === first.row.user)) return first;
  const message = `rules for different users match this job; choose one with --rule: ${found.map(({ name }) => name).join(', ')}`;
  throw new CenterError({ code: 'invalid', field: 'rule', message });
}

function rejected(reason: string): CenterError {
  return new CenterError({ code: 'login-needed', message: `the CI token was rejected: ${reason}` });
}

/** An audience is usually the center's URL, which people write both ways. */
function withoutSlash(audience: string): string {
  return audience.replace(/\/$/, '');
}
