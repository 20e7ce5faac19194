/** Several copies of this module can share a process, so the mark is a registered symbol. */
const ownMark = Symbol.for('@conclave/grpc/own-socket');

/** Marks a connection to a member, so that the SDK does not count it as an outgoing call of the application. */
export function markAsOwn(socket: object): void {
  Object.defineProperty(socket, ownMark, { value: true });
}

export function isOwnSocket(socket: object): boolean {
  return ownMark in socket;
}
