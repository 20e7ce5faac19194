const scopesRoot = '/conclave/scopes/';
/** The characters of an encoded environment or app name, and the slash that ends it. */
const alphabet = [...'abcdefghijklmnopqrstuvwxyz-/0123456789_.%ABCDEF'];
const probesPerStep = 500;
/** The steps without a probe between two searches. */
const pauseSteps = 30;

/**
 * Searches the scopes for a schedule or topic, a bounded part at each call. It follows only the names of environments and
 * apps, so its cost does not depend on their locks.
 */
export function scheduleSearch(hasKeys: (prefix: string) => boolean): () => boolean {
  let search: Generator<boolean, void> | undefined;
  let pause = 0;
  return () => {
    pause = Math.max(0, pause - 1);
    if (search === undefined && (pause > 0 || !hasKeys(scopesRoot))) return false;
    search ??= probes(hasKeys, scopesRoot, 2);
    for (let count = 0; count < probesPerStep; count += 1) {
      const { done, value } = search.next();
      if (value === true) return true;
      if (done !== true) continue;
      [search, pause] = [undefined, pauseSteps];
      break;
    }
    return false;
  };
}

/** Yields once for each probe: true when it has found a schedule or topic. */
function* probes(
  hasKeys: (prefix: string) => boolean,
  prefix: string,
  segmentsLeft: number,
): Generator<boolean, void> {
  if (segmentsLeft === 0)
    return yield (
      hasKeys(`${prefix}schedules/`) || (!prefix.endsWith('/_env/') && hasKeys(`${prefix}topics/`))
    );
  // No encoded name is this long, and the depth must stay bounded.
  if (prefix.length > 1_024) return;
  for (const character of alphabet) {
    yield false;
    const longer = prefix + character;
    if (hasKeys(longer)) yield* probes(hasKeys, longer, segmentsLeft - Number(character === '/'));
  }
}
