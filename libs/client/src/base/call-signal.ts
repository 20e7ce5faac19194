import { type Forget, whenAborted } from './stop.js';

const links = new FinalizationRegistry<Forget>((forget) => forget());

/** A signal that the call derives from its own refers only to the sources, so it would not keep the link alive. */
const keptBySource = new WeakMap<AbortSignal, AbortSignal>();

/**
 * Combines a lasting signal with that of one call. In Node.js 20, `AbortSignal.any` would leave a reference in the
 * lasting signal for each call. The link ends when the result is unreachable, and not with the call, because the call
 * can start work that still listens to it.
 */
export function callSignal(lasting: AbortSignal, own: AbortSignal): AbortSignal {
  if (lasting.aborted) return lasting;
  const relay = new AbortController();
  const combined = AbortSignal.any([relay.signal, own]);
  keptBySource.set(own, combined);
  links.register(combined, forward(lasting, relay));
  return combined;
}

/** A separate function, so that the listener's scope cannot contain the combined signal. */
function forward(source: AbortSignal, target: AbortController): Forget {
  return whenAborted(source, () => target.abort(source.reason));
}
