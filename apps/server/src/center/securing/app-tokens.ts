import { randomBytes, randomInt } from 'node:crypto';
import {
  type AppRights,
  type AppToken,
  CenterError,
  type CreateAppToken,
  type KeyRight,
  type NewAppToken,
} from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import {
  decodeSegment,
  encodeSegment,
  type NamespaceId,
  namespacePrefix,
  type NamespaceRef,
} from '@conclave/config-model';
import { publicOnly } from '../namespace/sharing.js';
import { type AppPlace, type AppRightsFinder, foreignRights } from './app-rights.js';
import { type StoreClients } from './store-clients.js';
import { type StoreUsers } from './store-users.js';
import { includesRight, withCededKeys } from './used-rights.js';

/** A document with the namespaces that it extends. All documents of a release are of one environment. */
export interface ExtendingDocument {
  readonly id: NamespaceId;
  readonly extends: readonly NamespaceRef[];
}

/** Without letters and digits that look alike. */
const letters = 'abcdefghjkmnpqrstuvwxyz23456789';
const suffixLetters = 6;
/** `shop@prod/k3f9xq`. A name has no colon, because that separates it from the password. */
const nameFormat = /^([^@/:]+)@([^@/:]+)\/[a-z0-9]+$/;
/** More than anybody could guess. */
const passwordBytes = 32;

/**
 * The tokens of apps. A token is a user of the store with a role of the same name, so any client of etcd can use it,
 * and `etcdctl` can change what it may do.
 */
export class AppTokens {
  constructor(
    private readonly client: Pick<ConclaveClient, 'kv'>,
    private readonly users: StoreUsers,
    private readonly rights: AppRightsFinder,
    private readonly clients: StoreClients,
  ) {}

  async list(): Promise<readonly AppToken[]> {
    const [names, { clients }] = await Promise.all([this.users.users(), this.clients.list()]);
    const places = names.flatMap((name) => {
      const place = placeOf(name);
      return place === undefined ? [] : [{ name, ...place }];
    });
    return Promise.all(
      places.map(async (token) => ({
        ...token,
        rights: await this.users.rights(token.name),
        clients: clients.filter(({ client }) => client.isConnected && client.user === token.name).length,
      })),
    );
  }

  /** The rights that a new token of the app should have. Those of its other tokens are in use, too. */
  async rightsFor(place: AppPlace): Promise<AppRights> {
    const granted = await Promise.all((await this.namesOf(place)).map((name) => this.users.rights(name)));
    return this.rights.find(place, granted.flat());
  }

  async create({ app, env, rights }: CreateAppToken): Promise<NewAppToken> {
    const place = `${encodeSegment(app, 'app')}@${encodeSegment(env, 'env')}`;
    const suffix = Array.from({ length: suffixLetters }, () => letters[randomInt(letters.length)]).join('');
    const name = `${place}/${suffix}`;
    const password = randomBytes(passwordBytes).toString('base64url');
    const all = withCededKeys([...(await this.rights.always({ app, env })), ...rights]);
    await this.users.addRole(name);
    try {
      for (const right of all) await this.users.grantRight(name, right);
      await this.users.addUser(name, password);
      await this.users.grantRole(name, name);
    } catch (error) {
      await this.remove(name).catch(() => undefined);
      throw error;
    }
    return { name, app, env, rights: all, clients: 0, token: `${name}:${password}` };
  }

  /** @throws CenterError (rejects) `not-found` */
  async delete(name: string): Promise<void> {
    if (placeOf(name) === undefined || !(await this.users.users()).includes(name)) {
      throw new CenterError({ code: 'not-found', message: `there is no token '${name}'` });
    }
    await this.remove(name);
  }

  /**
   * Lets everybody who reads these documents also read the public namespaces that they extend. It must be done before the
   * documents are in force, because instances that may not read a part of their configuration refuse it.
   */
  async letReadExtended(documents: readonly ExtendingDocument[]): Promise<void> {
    const shared = await Promise.all(
      documents.map(async ({ id, extends: bases }) => ({
        id,
        extends: await publicOnly(this.client, bases),
      })),
    );
    const extending = shared.filter((document) => document.extends.length > 0);
    if (extending.length === 0) return;
    for (const name of await this.users.users()) {
      const place = placeOf(name);
      if (place === undefined || place.env !== extending[0]?.id.env) continue;
      const rights = await this.users.rights(name);
      const refs = extending
        .filter(({ id }) => mayRead(rights, namespacePrefix(id)))
        .flatMap((document) => document.extends);
      const missing = foreignRights(place, refs).filter(({ key }) => !mayRead(rights, key));
      for (const right of missing) await this.users.grantRight(name, right);
    }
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

/** True when one of the rights allows to read all keys with this prefix. */
function mayRead(rights: readonly KeyRight[], prefix: string): boolean {
  return rights.some((right) => includesRight(right, { key: prefix, isPrefix: true, access: 'read' }));
}

/** The app and the environment of a token. Undefined for all other users. */
function placeOf(name: string): AppPlace | undefined {
  const [, app, env] = nameFormat.exec(name) ?? [];
  if (app === undefined || env === undefined) return undefined;
  try {
    return { app: decodeSegment(app), env: decodeSegment(env) };
  } catch {
    return undefined;
  }
}
