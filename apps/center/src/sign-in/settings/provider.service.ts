import {
  CenterError,
  type ConfiguredProvider,
  type ConfigureProvider,
  isNarrower,
  type Provider,
  type SignInRestriction,
} from '@conclave/center-api';
import { op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { invalid } from '../../identity/users/user-input.js';
import { SettingsCipher } from '../../pipeline/keys/settings-cipher.js';
import {
  identityKey,
  type IdentityRow,
  IdentityRows,
  isUnchanged,
  putRow,
} from '../../platform/access/identity-rows.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { changedSettings } from '../../platform/audit-log/changed-settings.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { secretPlace } from '../provider/code-flow.js';
import { Issuers } from '../provider/issuers.js';
import { restrictionOf } from '../provider/restriction.js';
import { checkLoggedInRoot } from './check-root.js';

type ProviderRow = IdentityRow<'provider'>;

/** Configures the OpenID Connect provider. */
@Injectable()
export class ProviderService {
  constructor(
    private readonly rows: IdentityRows,
    private readonly issuers: Issuers,
    private readonly cipher: SettingsCipher,
    private readonly writer: StoreWriter,
  ) {}

  async read(principal: Principal): Promise<Provider | undefined> {
    principal.checkAdministrator();
    const stored = await this.rows.get('provider');
    return stored && viewOf(stored.row, (await this.rows.get('restriction'))?.row);
  }

  async configure(principal: Principal, input: ConfigureProvider): Promise<ConfiguredProvider> {
    checkLoggedInRoot(principal);
    const settings = await this.completed(input);
    const { issuer } = settings;
    const given =
      input.clientSecret && (await this.cipher.encrypt(secretPlace(settings), input.clientSecret));
    return this.writer.retry('the provider', async () => {
      const { row: before, revision = 0n } = (await this.rows.get('provider')) ?? {};
      const kept = before !== undefined && isSameClient(before, settings) ? before.clientSecret : undefined;
      const row = { ...settings, clientSecret: (given ?? kept) || undefined };
      // Every write of this row also writes the provider's, so one comparison covers both.
      const earlier = (await this.rows.get('restriction'))?.row;
      const restriction = restrictionOf(input, row.groupsClaim, earlier);
      const isNarrowed = restriction !== undefined && isNarrower(restriction, earlier);
      const written = await this.writer.commit(
        [isUnchanged({ key: identityKey('provider'), revision })],
        [
          putRow('provider', '', row),
          restriction === undefined
            ? op.delete(identityKey('restriction'))
            : putRow('restriction', '', restriction),
          ...(before?.issuer === issuer && !isNarrowed ? [] : [putRow('issuer', '', { issuer })]),
          audited(principal.actor, {
            action: 'sso-configured',
            subject: issuer,
            settings: changedSettings({ ...before, ...earlier }, { ...row, ...restriction }),
          }),
        ],
      );
      if (written === undefined) return undefined;
      const warnings = warningsOf(row, before, isNarrowed);
      return { ...viewOf(row, restriction), ...(warnings.length > 0 && { warnings }) };
    });
  }

  async remove(principal: Principal): Promise<void> {
    checkLoggedInRoot(principal);
    await this.writer.retry('the provider', async () => {
      const stored = await this.rows.get('provider');
      if (stored === undefined)
        throw new CenterError({
          code: 'not-found',
          message: 'single sign-on is not configured; nothing was changed',
        });
      const audit = audited(principal.actor, { action: 'sso-removed', subject: stored.row.issuer });
      return this.writer.commit(
        [isUnchanged(stored)],
        [
          op.delete(stored.key),
          op.delete(identityKey('issuer')),
          op.delete(identityKey('restriction')),
          audit,
        ],
      );
    });
  }

  private async completed(input: ConfigureProvider): Promise<ProviderRow> {
    const issuer = input.issuer.trim().replace(/\/\.well-known\/openid-configuration$/, '');
    const metadata = await this.issuers.checked(issuer);
    if (metadata.authorization_endpoint === undefined || metadata.token_endpoint === undefined)
      throw invalid(
        'issuer',
        'this issuer has no sign-in page; for a CI provider, add a pipeline rule instead',
      );
    const supported = metadata.scopes_supported ?? ['profile', 'email'];
    const scopes =
      input.scopes ?? ['profile', 'email', 'groups'].filter((scope) => supported.includes(scope));
    return {
      issuer,
      clientId: input.clientId.trim(),
      contact: input.contact.trim(),
      label: input.label?.trim() || new URL(issuer).hostname,
      groupsClaim: input.groupsClaim?.trim() ?? 'groups',
      scopes: [...new Set(['openid', ...scopes])],
    };
  }
}

function viewOf(
  { clientSecret, ...settings }: ProviderRow,
  restriction: SignInRestriction | undefined,
): Provider {
  return { ...settings, ...restriction, hasClientSecret: clientSecret !== undefined };
}

function isSameClient(one: ProviderRow, other: ProviderRow): boolean {
  return one.issuer === other.issuer && one.clientId === other.clientId;
}

function warningsOf(
  row: ProviderRow,
  before: ProviderRow | undefined,
  isNarrowed: boolean,
): readonly string[] {
  const warnings: string[] = [];
  if (before?.issuer === row.issuer && before.clientId !== row.clientId)
    warnings.push(
      'the client ID has changed, and some providers, such as Microsoft Entra ID, give each client other subjects; ' +
        'people then sign in as new users without their direct roles, and removed people are no longer blocked; ' +
        `to avoid that, set the client ID '${before.clientId}' and its secret again`,
    );
  if (before?.clientSecret !== undefined && row.clientSecret === undefined && !isSameClient(before, row))
    warnings.push(
      'the stored client secret was deleted, because it belongs to the former client; unless the new client is public, sign-in fails until you set its secret',
    );
  if (isNarrowed && before !== undefined)
    warnings.push(
      'the restriction is narrower, so the sessions of all people have ended; they can sign in again if it allows them',
    );
  return warnings;
}
