import {
  type AppRights,
  type AppToken,
  CenterError,
  type CreateAppToken,
  type KeyRight,
  type NewAppToken,
} from '@conclave/center-api';
import { namespacePrefix, type NamespaceRef, parseRef, refText } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { type Principal } from '../../platform/access/principal.js';
import { StoreClients } from '../../platform/member/store-clients.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { tokenPrefix } from '../../platform/member/token-access.js';
import { checkNotDeleted } from '../../platform/namespace/deleted.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { Readership } from '../../platform/store/readership.js';
import { tolerate } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { checkAppAdmin, isAppAdmin } from '../users/delegation.js';
import { type AppPlace, AppRightsFinder, appScopeRight, readsPrefix } from './app-rights.js';
import { StoreAddresses } from './store-addresses.js';
import { placeOf } from './token-names.js';
import { includesRight, mergedPermissions, withCededKeys } from './used-rights.js';

/** Without letters and digits that look alike. */
const letters = 'abcdefghjkmnpqrstuvwxyz23456789';
const suffixLetters = 6;
/** More than anybody could guess. */
const passwordBytes = 32;

/**
 * The tokens of apps. A token is a user of the store with a role of the same name, so any client of etcd can use it,
 * and `etcdctl` can change what it may do.
 */
@Injectable()
export class TokenService {
  constructor(
    private readonly users: StoreUsers,
    private readonly rights: AppRightsFinder,
    private readonly clients: StoreClients,
    private readonly writer: StoreWriter,
    private readonly client: StoreClient,
    private readonly random: CenterRandom,
    private readonly addresses: StoreAddresses,
    private readonly readership: Readership,
    private readonly catalogue: Catalogue,
  ) {}

  async list(principal: Principal): Promise<readonly AppToken[]> {
    checkAppAdmin(principal);
    const [names, seen] = await Promise.all([this.users.users(), this.clients.list()]);
    const { clients, silentMembers, areClientsUnknown = false } = seen;
    const places = names.flatMap((name) => {
      const place = placeOf(name);
      return place === undefined || !isAppAdmin(principal, place) ? [] : [{ name, ...place }];
    });
    return Promise.all(
      places.map(async (token) => {
        const rights = await this.users.rights(token.name);
        return {
          ...token,
          rights,
          clients: clients.filter(({ client }) => client.isConnected && client.user === token.name).length,
          ...(areClientsUnknown || silentMembers.length > 0 ? { isUsageUnknown: true } : {}),
          ...(coversAppScope(rights, token) ? {} : { needsUpgrade: true }),
        };
      }),
    );
  }

  /** The rights that a new token of the app should have. Those of its other tokens are in use, too. */
  async rightsFor(principal: Principal, place: AppPlace): Promise<AppRights> {
    checkAppAdmin(principal, place);
    const granted = await Promise.all((await this.namesOf(place)).map((name) => this.users.rights(name)));
    return this.rights.find(place, granted.flat());
  }

  async create(
    principal: Principal,
    { app, env, rights, namespaces, allowUnknown }: CreateAppToken,
  ): Promise<NewAppToken> {
    checkAppAdmin(principal, { env, app });
    await checkNotDeleted(this.client, [{ env, app }]);
    if (allowUnknown !== true) await this.catalogue.requireKnown({ env, app }, principal, 'create it first');
    const named = (namespaces ?? []).map(parseRef).filter((ref) => ref.app !== app);
    const suffix = Array.from(
      this.random.bytes(suffixLetters),
      (byte) => letters[byte % letters.length],
    ).join('');
    const name = tokenPrefix({ env, app }) + suffix;
    const password = this.random.bytes(passwordBytes).toString('base64url');
    const standard = await this.rights.always({ app, env }, named);
    const all = mergedPermissions(withCededKeys([...standard, ...rights]));
    if (!principal.isAdministrator) await this.checkDelegated({ app, env, rights });
    // With authentication disabled, the store lets every client read everything.
    if (principal.user !== undefined) checkReadable({ app, env }, named, all);
    for (const ref of (await this.readership.graph(env)).withBases(named).values())
      await this.readership.widened({ ref, reader: { env, app } });
    const store = await this.addresses.read();
    await this.users.addRole(name);
    try {
      for (const right of all) await this.users.grantRight(name, right);
      await this.users.addTokenUser(name, password);
      await this.users.grantRole(name, name);
      // Users cannot be part of a transaction, so a concurrent delete undoes the token.
      await checkNotDeleted(this.client, [{ env, app }]);
      await this.rights.recordBases(name, { app, env }, rights, named);
      await this.writer.record(principal.actor, { action: 'token-created', env, app, subject: name });
    } catch (error) {
      await this.remove(name).catch(() => undefined);
      throw error;
    }
    return { name, app, env, rights: all, clients: 0, token: `${name}:${password}`, store };
  }

  /** @throws CenterError (rejects) `not-found` */
  async delete(principal: Principal, name: string): Promise<void> {
    checkAppAdmin(principal, placeOf(name));
    const place = await this.existingPlace(name);
    await this.users.deleteUser(name);
    try {
      await this.users.deleteRole(name).catch(tolerate('RoleNotFound'));
    } finally {
      // Without its user the token is revoked, and a second request would not find it.
      await this.writer.recordApplied(principal.actor, { action: 'token-deleted', ...place, subject: name });
    }
  }

  /** An app's admin can create only a token with the permissions that the app is entitled to. */
  private async checkDelegated({ app, env, rights }: CreateAppToken): Promise<void> {
    // Write access to a key of the caller's choice, such as a session's row, would lead to root.
    if (rights.length > 0) {
      const message =
        'only root can add key permissions to a token; nothing was changed; create it without them, or ask root';
      throw new CenterError({ code: 'forbidden', field: 'rights', message });
    }
    // Otherwise a new token would bring back the access that root has revoked from an earlier one.
    const [unshared] = await this.rights.unshared({ app, env });
    if (unshared === undefined) return;
    const message =
      `a token of '${app}' would read ${refText(unshared)}, which is private; nothing was changed; ` +
      'ask its owner to approve the link, release without the link, or ask root for the token';
    throw new CenterError({ code: 'forbidden', message });
  }

  private async existingPlace(name: string): Promise<AppPlace> {
    const place = placeOf(name);
    if (place === undefined || !(await this.users.users()).includes(name)) {
      throw new CenterError({ code: 'not-found', message: `there is no token '${name}'` });
    }
    return place;
  }

  private async namesOf({ app, env }: AppPlace): Promise<readonly string[]> {
    return (await this.users.users()).filter((name) => {
      const place = placeOf(name);
      return place?.app === app && place.env === env;
    });
  }

  /** The user goes first, so that nobody can log in without the role. */
  private async remove(name: string): Promise<void> {
    if ((await this.users.users()).includes(name)) await this.users.deleteUser(name);
    await this.users.deleteRole(name);
  }
}

/** A private and a missing namespace get the same error, so that it does not reveal other teams' names. */
function checkReadable(
  { env, app }: AppPlace,
  named: readonly NamespaceRef[],
  rights: readonly KeyRight[],
): void {
  const denied = named.filter(
    (ref) => !rights.some((right) => includesRight(right, readsPrefix(namespacePrefix({ ...ref, env })))),
  );
  if (denied.length === 0) return;
  const message =
    `'${app}' may not read ${denied.map(refText).join(', ')}; no token was created; ` +
    'check each name, and ask its owner to make it public';
  throw new CenterError({ code: 'forbidden', field: 'namespaces', message });
}

function coversAppScope(rights: readonly KeyRight[], place: AppPlace): boolean {
  const needed = appScopeRight(place);
  return rights.some((right) => includesRight(right, needed));
}
