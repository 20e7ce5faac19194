/**
 * A message of the WebSocket at `/api/v1/live?env=…`. It reports that something of this kind has changed, and never
 * contains values.
 */
export interface LiveEvent {
  readonly kind: 'names' | 'config' | 'draft' | 'instances';
  /** The changed app and namespace, when there is only one. */
  readonly app?: string;
  readonly namespace?: string;
}
