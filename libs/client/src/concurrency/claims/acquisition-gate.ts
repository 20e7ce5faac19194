import { ClosedError } from '../../base/errors.js';
import { manyListenersController } from '../../base/cancellation.js';

/** Cancels a client's pending acquisitions at shutdown. Each listens to the signal that was current when it began. */
export class AcquisitionGate {
  private current = manyListenersController();
  private readonly detached = new Set<AbortController>();

  get signal(): AbortSignal {
    return this.current.signal;
  }

  /** Returns a function that cancels the acquisitions which have begun by now. */
  detach(): () => void {
    const { current } = this;
    if (!current.signal.aborted) this.current = manyListenersController();
    this.detached.add(current);
    return () => {
      this.detached.delete(current);
      current.abort(
        new ClosedError(
          'the application is shutting down, and the lock did not become free within shutdown.drain',
        ),
      );
    };
  }

  /** Cancels all acquisitions, also later ones. */
  close(reason: ClosedError): void {
    for (const controller of [this.current, ...this.detached]) controller.abort(reason);
  }
}
