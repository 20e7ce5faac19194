import { BlockList, isIP } from 'node:net';

/**
 * Addresses that are never a receiver: unspecified, link-local and cloud metadata addresses. Private and
 * loopback addresses are allowed, because receivers usually run in the cluster's own network.
 */
const blocked = new BlockList();
blocked.addSubnet('0.0.0.0', 8);
blocked.addSubnet('169.254.0.0', 16);
blocked.addAddress('100.100.100.200');
blocked.addAddress('::', 'ipv6');
blocked.addSubnet('fe80::', 10, 'ipv6');
blocked.addAddress('fd00:ec2::254', 'ipv6');

/** False for a host name, whose addresses are checked when it is resolved. */
export function isBlockedAddress(host: string): boolean {
  const address = host.replace(/^\[|\]$/g, '');
  const family = isIP(address);
  return family !== 0 && blocked.check(address, family === 4 ? 'ipv4' : 'ipv6');
}
