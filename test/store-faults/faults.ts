import { type ProtocolErrorName } from '@conclave/protocol';

/** A call of the center to the store or its member. */
export interface Call {
  readonly kind: 'read' | 'transaction' | 'lease grant' | 'lease revocation' | 'user or role';
  /** A full store rejects only puts and lease grants. */
  readonly takesSpace: boolean;
}

export interface Fault {
  readonly name: string;
  /** The caller cannot tell a lost response from a lost request. A rejected call is not applied. */
  readonly result: 'lost response' | 'lost request' | ProtocolErrorName;
  /** Whether it affects a call that follows its first one. */
  readonly continues: (call: Call) => boolean;
  /** The writes at which it can begin. Default: all. */
  readonly begins?: (call: Call) => boolean;
}

const never = (): boolean => false;
const always = (): boolean => true;
const isWrite = ({ kind }: Call): boolean => kind !== 'read';
const takesSpace = (call: Call): boolean => call.takesSpace;
const hasContent = ({ kind }: Call): boolean => kind === 'transaction' || kind === 'user or role';

const losses: readonly Fault[] = [
  { name: 'one lost response', result: 'lost response', continues: never },
  { name: 'lost responses to all writes', result: 'lost response', continues: isWrite },
  { name: 'lost responses to all writes and reads', result: 'lost response', continues: always },
  { name: 'one lost request', result: 'lost request', continues: never },
  { name: 'lost write requests', result: 'lost request', continues: isWrite },
];
const denial: Fault = { name: 'denied writes', result: 'PermissionDenied', continues: isWrite };
const fullStore: Fault = {
  name: 'a full store',
  result: 'NoSpace',
  continues: takesSpace,
  begins: takesSpace,
};

/** Later writes of the request succeed, so they cannot report the error in place of the one that swallowed it. */
const oversized: Fault = {
  name: 'an oversized request',
  result: 'RequestTooLarge',
  continues: never,
  begins: hasContent,
};

export const requestFaults: readonly Fault[] = [...losses, denial, oversized, fullStore];

/** A job sends its oversized request again. */
export const jobFaults: readonly Fault[] = [
  ...losses,
  denial,
  { ...oversized, continues: hasContent },
  fullStore,
];

export function isPermanent({ result }: Fault): boolean {
  return result !== 'lost response' && result !== 'lost request';
}
