import { type ConclaveClient, type Revision } from '@conclave/client';
import { type Observable } from 'rxjs';
import { openIndexDatabase } from './index-database.js';
import { IndexQueries } from './index-queries.js';
import { Projector } from './projector.js';

/** An open index that follows its store. */
export interface OpenIndex {
  readonly queries: IndexQueries;
  /** The revision up to which the index is complete; 0n while it is being made. */
  readonly position$: Observable<Revision>;
  /**
   * Settles when the index has stopped following the store, and the database is closed. Rejects with the
   * reason, unless the signal aborted.
   */
  readonly done: Promise<void>;
}

/** Opens the index. @param place as for `openIndexDatabase`, whose errors this rejects with. */
export async function openIndex(
  client: Pick<ConclaveClient, 'kv' | 'watch'>,
  place: string,
  signal: AbortSignal,
): Promise<OpenIndex> {
  const database = await openIndexDatabase(place);
  const projector = new Projector(client, database);
  const done = projector.run(signal).finally(() => database.close());
  return { queries: new IndexQueries(database.reading), position$: projector.position$, done };
}
