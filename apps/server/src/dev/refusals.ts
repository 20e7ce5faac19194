import { type ConclaveClient } from '@conclave/client';
import { ConfigModelError, decodeInstance, parseKey } from '@conclave/config-model';

const instances = '/conclave/instances/';

interface Refusal {
  readonly release: bigint;
  readonly reason: string;
}

/**
 * Prints which application refused a release and why, and when it has accepted one again. The reasons come
 * from the applications, which keep secrets out of them. Returns a function that ends this.
 */
export function tellRefusals(
  client: Pick<ConclaveClient, 'watch'>,
  print: (line: string) => void,
): () => void {
  let told = new Map<string, Refusal>();
  const subscription = client.watch.state(instances).subscribe(({ entries }) => {
    const now = new Map<string, Refusal>();
    for (const [key, { value }] of entries) {
      for (const { place, state, ...refusal } of reportsOf(key, value)) {
        const former = told.get(place);
        if (state !== 'rejected') {
          if (former !== undefined) print(`applied    ${place}  release ${refusal.release}`);
          continue;
        }
        now.set(place, refusal);
        if (former?.release === refusal.release && former.reason === refusal.reason) continue;
        print(
          `rejected   ${place}  release ${refusal.release}: ${refusal.reason}; it keeps its previous values`,
        );
      }
    }
    told = now;
  });
  return () => subscription.unsubscribe();
}

/**
 * The states that an instance reports for its namespaces. Unreadable reports come from other programs and are
 * ignored.
 */
function reportsOf(key: string, value: Uint8Array) {
  try {
    const parsed = parseKey(key);
    if (parsed?.kind !== 'instance') return [];
    const { env, instance } = parsed.id;
    return [...decodeInstance(new TextDecoder().decode(value)).namespaces].map(
      ([name, { state, release, error = 'no reason was reported' }]) => ({
        place: `${env}/${name}  by ${instance}`,
        state,
        release,
        reason: error.replaceAll(/\s*[\r\n]+\s*/g, ' '),
      }),
    );
  } catch (error) {
    if (error instanceof ConfigModelError) return [];
    throw error;
  }
}
