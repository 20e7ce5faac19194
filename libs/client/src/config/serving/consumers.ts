/** Is notified of the refs and subscriptions through which releases reach the application. */
export interface Consumers {
  /** Counts a consumer of one namespace, or of all. Call the result once, when the consumer is closed. */
  open(name?: string): () => void;
}
