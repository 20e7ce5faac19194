import { createHash, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { CenterError } from '@conclave/center-api';
import { compare, type ConclaveClient, op } from '@conclave/client';
import { type CenterRandom } from '../../platform/runtime/random.js';
import { type StoreWriter } from '../../platform/store/store-writer.js';
import { readLink } from './link-file.js';

/** Present while somebody uses a link. */
const useKey = '/conclave/first-administrator';
/** An attempt that was interrupted ends after this time, so that another one can follow. */
const useTtl = '30s';

/**
 * Makes the first administrator of a store that lets nobody in without a login. The link for it is in a file that
 * only the user of the member can read.
 *
 * Each member has a link of its own. A transaction decides which one is used, and afterwards the store has
 * authentication, which ends all others.
 */
export class FirstAdministrator {
  constructor(
    private readonly client: Pick<ConclaveClient, 'leases'>,
    private readonly writer: StoreWriter,
    /** The file with the link of this member. */
    private readonly file: string,
    private readonly wall: () => number,
    private readonly random: CenterRandom,
  ) {}

  /** Calls `make` when the secret is that of the link. @throws CenterError (rejects) `forbidden`, `conflict` */
  async use(secret: string | undefined, make: () => Promise<void>): Promise<void> {
    const link = readLink(await readFile(this.file, 'utf8').catch(() => ''));
    const isRight = link !== undefined && secret !== undefined && isSame(secret, link.secret);
    if (!isRight || link.validUntil <= this.wall()) {
      const what = isRight ? 'this link has expired' : 'this link does not belong to this member';
      throw new CenterError({ code: 'forbidden', message: `${what}; open the one in the file ${this.file}` });
    }
    const lease = await this.client.leases.grantOnce(useTtl);
    const revision = await this.writer.commit(
      [compare.createRevision(useKey).equals(0n)],
      [op.put(useKey, this.random.bytes(8).toString('hex'), { lease })],
    );
    if (revision === undefined) {
      const message = 'another user is creating the first administrator; retry in 30 seconds';
      throw new CenterError({ code: 'conflict', message });
    }
    try {
      await make();
    } finally {
      // The end of the lease deletes the key, too. So a failure here does not spoil what `make` has done.
      await this.writer.write(op.delete(useKey)).catch(() => undefined);
    }
  }
}

/** Digests are compared, because they have one length. */
function isSame(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
