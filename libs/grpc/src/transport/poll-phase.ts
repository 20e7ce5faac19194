/**
 * Calls back in the event loop's next poll phase, where Node itself starts TLS handshakes. It completes their first write
 * in the check phase that follows. After a start from a timer or `setImmediate`, the client's reply could be read before
 * that, and the alert that explains a rejection would never be sent.
 */
export function inPollPhase(callback: () => void): void {
  const { port1, port2 } = new MessageChannel();
  port1.once('message', () => {
    port1.close();
    callback();
  });
  port2.postMessage(undefined);
}
