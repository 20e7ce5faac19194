import { createHash } from 'node:crypto';
import { op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { CenterRandom } from '../runtime/random.js';
import { StoreClient } from '../runtime/runtime.js';
import { isRejection } from '../store/store-errors.js';
import { StoreWriter } from '../store/store-writer.js';
import { LocalSessions } from './local-sessions.js';
import { decryptPassword, encryptPassword } from './session-password.js';

/** A session ends after this time, however often it is used. */
const lifetimeMs = 12 * 3_600_000;
const prefix = '/conclave/sessions/';

/** Somebody who has logged in. */
export interface LoggedIn {
  readonly user: string;
  /** The auth revision at which the password was right. */
  readonly authRevision: bigint;
  /** Only kept by a standalone center, which has no other way to detect a password change. */
  readonly password?: string | undefined;
}

interface SessionRow {
  readonly version: 1;
  readonly user: string;
  readonly authRevision: string;
  /** From `encryptPassword`. */
  readonly password?: string;
}

/**
 * The sessions of the console. They are rows of the store, so they hold at every member, and hang on leases. The
 * key of a row is a hash of the session's id, so nobody who reads the row can use the session.
 */
@Injectable()
export class Sessions {
  private readonly local = new LocalSessions<LoggedIn>(lifetimeMs);

  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly random: CenterRandom,
  ) {}

  /** Returns the id of a new session. */
  async begin({ user, authRevision, password }: LoggedIn): Promise<string> {
    const id = this.random.bytes(32).toString('base64url');
    const row: SessionRow = {
      version: 1,
      user,
      authRevision: authRevision.toString(),
      ...(password === undefined ? {} : { password: encryptPassword(password, id) }),
    };
    try {
      const lease = await this.client.leases.grantOnce(lifetimeMs);
      await this.writer.write(op.put(keyOf(id), JSON.stringify(row), { lease }));
    } catch (error) {
      // Users must be able to log in to see that the store is full.
      if (!isRejection(error, 'NoSpace')) throw error;
      this.local.add(keyOf(id), { user, authRevision, password });
    }
    return id;
  }

  /** @param isLatest False: as far as the member knows that answers. */
  async find(id: string, isLatest: boolean): Promise<LoggedIn | undefined> {
    const local = this.local.find(keyOf(id));
    if (local !== undefined) return local;
    const entry = await this.client.kv.get(keyOf(id), { serializable: !isLatest });
    if (entry === null) return undefined;
    const { user, authRevision, password } = JSON.parse(entry.text) as SessionRow;
    return {
      user,
      authRevision: BigInt(authRevision),
      password: password === undefined ? undefined : decryptPassword(password, id),
    };
  }

  async end(id: string): Promise<void> {
    this.local.delete(keyOf(id));
    await this.writer.write(op.delete(keyOf(id)));
  }
}

function keyOf(id: string): string {
  return prefix + createHash('sha256').update(id).digest('hex');
}
