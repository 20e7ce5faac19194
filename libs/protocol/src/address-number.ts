/**
 * Names a client URL in the 32 bits of an HTTP/2 setting, with which a stopping member suggests where to move. It is the
 * FNV-1a hash of `host:port`, and never 0 or 1, which that setting reserves.
 */
export function addressNumber(url: string): number {
  const address = url.toLowerCase().replace(/^https?:\/\/|\/$/g, '');
  let hash = 0x811c_9dc5;
  for (const character of /:\d+$/.test(address) ? address : `${address}:2379`)
    hash = Math.imul(hash ^ character.charCodeAt(0), 0x0100_0193);
  return Math.max(2, hash >>> 0);
}
