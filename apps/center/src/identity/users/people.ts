import { CenterError, type Person, type Profile } from '@conclave/center-api';
import { compare } from '@conclave/client';
import { type Actor } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import {
  identityKey,
  IdentityRows,
  isUnchanged,
  putRow,
  type Stored,
  subjectId,
} from '../../platform/access/identity-rows.js';
import { Profiles } from '../../platform/access/profiles.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { Accounts } from '../../platform/member/accounts.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { tolerate } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

/** A person whom the provider has authenticated. */
export interface Identity {
  readonly issuer: string;
  readonly subject: string;
  /** The username for a first sign-in, unless it is taken. */
  readonly preferredName: string;
  readonly profile: Profile;
}

/** Binds store users to an issuer and a subject. It does not authorize. */
@Injectable()
export class People {
  constructor(
    private readonly rows: IdentityRows,
    private readonly profiles: Profiles,
    private readonly accounts: Accounts,
    private readonly users: StoreUsers,
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
  ) {}

  /**
   * Only a first sign-in changes the store's users.
   *
   * @throws CenterError `forbidden` (rejects) for a removed person.
   */
  async admit(identity: Identity, contact: string): Promise<Stored<'people'>> {
    const person = await this.writer.retry('the user', async () => {
      const name = (await this.rows.get('subjects', subjectId(identity)))?.row.user;
      const known = name === undefined ? await this.create(identity) : await this.rows.get('people', name);
      if (known?.row.isBlocked !== true) return known && this.withUser(known);
      const message = `${known.name} was removed and cannot sign in; to be unblocked, contact ${contact}`;
      throw new CenterError({ code: 'forbidden', message });
    });
    await this.profiles.record(person.name, identity.profile);
    return person;
  }

  async find(name: string): Promise<Person | undefined> {
    const [person, profile] = await Promise.all([
      this.rows.get('people', name),
      this.rows.get('profiles', name),
    ]);
    if (person === undefined) return undefined;
    const { issuer, subject, isBlocked } = person.row;
    return { groups: [], ...profile?.row, issuer, subject, isBlocked };
  }

  /** Includes blocked people, who have no store user. */
  async names(): Promise<readonly string[]> {
    return (await this.rows.list('people')).map(({ name }) => name);
  }

  async isKnownGroup(group: string): Promise<boolean> {
    return (await this.rows.list('profiles')).some(({ row }) => row.groups.includes(group));
  }

  /** The row goes first, because it ends the sessions and stops a sign-in from creating the user again. */
  async remove(by: Actor, name: string, { issuer, subject, isBlocked }: Person): Promise<void> {
    const blocked = putRow('people', name, { issuer, subject, isBlocked: true });
    if (isBlocked !== true)
      await this.writer.write(blocked, audited(by, { action: 'user-deleted', subject: name }));
    await this.users.deleteUser(name).catch(tolerate('UserNotFound'));
  }

  /** The next sign-in or grant creates the store user. */
  async unblock(by: Actor, name: string, { issuer, subject }: Person): Promise<void> {
    // An interrupted removal can have left the user with its roles.
    if ((await this.accounts.describe(name, true)).exists) await this.users.deleteUser(name);
    const audit = audited(by, { action: 'person-unblocked', subject: name });
    await this.writer.write(
      putRow('people', name, { issuer, subject, unblockedAt: this.clock.wall() }),
      audit,
    );
  }

  /** Creates the store user if it is missing. */
  async ensureUser(name: string): Promise<void> {
    await this.writer.retry('the user', async () => {
      const person = await this.rows.get('people', name);
      return person === undefined || this.withUser(person);
    });
  }

  private async create({ issuer, subject, preferredName }: Identity): Promise<Stored<'people'> | undefined> {
    const name = await this.freeName(preferredName);
    const row = { issuer, subject };
    const key = identityKey('people', name);
    const revision = await this.writer.commit(
      [compare.missing(key), compare.missing(identityKey('subjects', subjectId(row)))],
      [
        putRow('people', name, row),
        putRow('subjects', subjectId(row), { user: name }),
        audited({ kind: 'person', name, verified: true }, { action: 'user-created', subject: name }),
      ],
    );
    return revision === undefined ? undefined : { key, name, row, revision };
  }

  /** An existing store user is never adopted, because people can often choose their name at the provider. */
  private async freeName(preferred: string): Promise<string> {
    const taken = new Set([...(await this.names()), ...(await this.users.users())]);
    let name = preferred;
    for (let number = 2; taken.has(name); number += 1) name = `${preferred}-${number}`;
    return name;
  }

  /** etcd cannot tell a recreated user, so the row's new revision ends the sessions of the former one. */
  private async withUser(person: Stored<'people'>): Promise<Stored<'people'> | undefined> {
    const { name, row } = person;
    const hasSignedIn = (await this.rows.get('profiles', name)) !== undefined;
    if ((await this.accounts.describe(name, true)).exists) return person;
    // Without a profile, there was no session yet, and concurrent first sign-ins must not end each other's.
    const revision = hasSignedIn
      ? await this.writer.commit([isUnchanged(person)], [putRow('people', name, row)])
      : person.revision;
    if (revision === undefined) return undefined;
    await this.users.addUser(name, undefined).catch(tolerate('UserAlreadyExist'));
    return { ...person, revision };
  }
}
