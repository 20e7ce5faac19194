import { type ClassIdentity, type TrackedNamespace } from '../receiving/tracked-namespace.js';

/** Is notified of the refs and subscriptions through which releases reach the application. */
export interface Consumers {
  /** Counts a consumer of one namespace, or of all. Call the result once, when the consumer is closed. */
  open(name?: string): () => void;
  /** Records that a config class got no value, because it rejects the current view. */
  failedToStart(tracked: TrackedNamespace, configClass: ClassIdentity, reason: string): void;
  started(name: string, configClass: ClassIdentity): void;
}
