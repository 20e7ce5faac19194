import { type IncomingHttpHeaders } from 'node:http';
import { CenterError, type FinishSignIn, type StartedSignIn } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { People } from '../../identity/users/people.js';
import { Access, addressOf } from '../../platform/access/access.js';
import { type IdentityRow, IdentityRows } from '../../platform/access/identity-rows.js';
import { sessionLifetimeMs } from '../../platform/access/sessions.js';
import { Accounts } from '../../platform/member/accounts.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { CodeFlow } from './code-flow.js';
import { checkAllowed } from './restriction.js';

/** Signs people in to the console through the provider. */
@Injectable()
export class PersonLogins {
  constructor(
    private readonly rows: IdentityRows,
    private readonly flow: CodeFlow,
    private readonly people: People,
    private readonly access: Access,
    private readonly accounts: Accounts,
    private readonly random: CenterRandom,
    private readonly clock: CenterClock,
  ) {}

  async start(redirectUri: string): Promise<StartedSignIn> {
    const secret = this.random.bytes(32).toString('base64url');
    return { url: await this.flow.authorizationUrl(await this.provider(), redirectUri, secret), secret };
  }

  /** Returns the cookie of the new session. */
  async finish(finish: FinishSignIn, headers: IncomingHttpHeaders): Promise<string> {
    const provider = await this.provider();
    const identity = await this.flow.identify(provider, finish);
    const issuer = await this.rows.get('issuer');
    if (issuer?.row.issuer !== identity.issuer) throw notConfigured();
    // A restriction that is narrowed after this read also rewrites the issuer's row, which ends the session.
    const restriction = await this.rows.get('restriction');
    if (restriction !== undefined) checkAllowed(restriction.row, identity, provider.contact);
    const person = await this.people.admit(identity, provider.contact);
    const { authRevision } = await this.accounts.describe(person.name, true);
    const createdAt = this.clock.wall();
    const terms = {
      kind: 'console',
      address: addressOf(headers),
      createdAt,
      expiresAt: createdAt + sessionLifetimeMs,
      boundTo: { [person.key]: String(person.revision), [issuer.key]: String(issuer.revision) },
      groups: identity.profile.groups,
    } as const;
    return this.access.replaceSession({ user: person.name, authRevision, terms }, headers);
  }

  private async provider(): Promise<IdentityRow<'provider'>> {
    await this.access.checkEnabled();
    const provider = await this.rows.get('provider');
    if (provider === undefined) throw notConfigured();
    return provider.row;
  }
}

function notConfigured(): CenterError {
  const message =
    'single sign-on is not configured; log in with a password, or ask root to run: conclave config sso set';
  return new CenterError({ code: 'invalid', message });
}
