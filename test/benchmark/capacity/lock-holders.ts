import type * as Sdk from '@conclave/client';

/** A request to this process, which holds one lock per app token. It responds with the number of lost locks. */
export type HoldersRequest =
  | { readonly kind: 'connect'; readonly options: Sdk.ClientOptions; readonly tokens: readonly string[] }
  | { readonly kind: 'acquire'; readonly prefix: string }
  | { readonly kind: 'release' };

const [sdkUrl] = process.argv.slice(2);
const { createClient } = (await import(sdkUrl)) as typeof Sdk;
const clients: Sdk.ConclaveClient[] = [];
const locks: Sdk.LockHandle[] = [];

async function handle(request: HoldersRequest): Promise<number> {
  const lost = locks.filter((lock) => !lock.isHeld()).length;
  switch (request.kind) {
    case 'connect':
      for (const token of request.tokens) {
        const [username, password] = token.split(':');
        // Every client would report the outage.
        clients.push(
          createClient({ ...request.options, auth: { username, password }, onWarning: () => undefined }),
        );
      }
      break;
    case 'acquire':
      for (const client of clients) {
        const name = `${request.prefix}/${process.pid}/${locks.length}`;
        locks.push(await client.locks.mutex(name).acquire({ wait: '30s' }));
      }
      break;
    case 'release':
      for (const lock of locks.splice(0)) await lock.release();
  }
  return lost;
}

process.on('message', (request: HoldersRequest) => void handle(request).then((lost) => process.send?.(lost)));
process.on('disconnect', () => process.exit());
