import ipaddr from 'ipaddr.js';

/**
 * An address or a block of addresses. The block has all addresses whose first `prefix` bits equal those of
 * `bits`.
 */
export interface AddressBlock {
  /** The number of bits in an address: 32 or 128. */
  readonly width: number;
  readonly bits: bigint;
  readonly prefix: number;
}

/**
 * Parses `10.0.0.1`, `10.0.0.0/8`, `fd00::/8` and so on; undefined for anything else. IPv4 addresses within
 * IPv6 (`::ffff:10.0.0.1`) are treated as IPv4.
 */
export function parseBlock(text: string): AddressBlock | undefined {
  const [address = '', length, ...rest] = text.split('/');
  const found = parseAddress(address);
  if (found === undefined || rest.length > 0) return undefined;
  if (length === undefined) return found;
  if (!/^\d{1,3}$/.test(length)) return undefined;
  const prefix = Number(length);
  if (prefix > found.width) return undefined;
  const hostBits = (1n << BigInt(found.width - prefix)) - 1n;
  return (found.bits & hostBits) === 0n ? { ...found, prefix } : undefined;
}

export function contains(block: AddressBlock, address: AddressBlock): boolean {
  if (block.width !== address.width || address.prefix < block.prefix) return false;
  const shift = BigInt(block.width - block.prefix);
  return block.bits >> shift === address.bits >> shift;
}

/**
 * Every SDK evaluates stored rules itself, so the accepted forms must never change. The library therefore gets IPv6
 * only as hexadecimal groups: it would accept octal IPv4 parts, and read `::1.2.3.4` as `::ffff:1.2.3.4`.
 */
function parseAddress(text: string): AddressBlock | undefined {
  const isIpv4 = ipaddr.IPv4.isValidFourPartDecimal(text);
  const address = isIpv4 ? text : text.replace(/%.*$/, '').replace(/(?<=^|:)[\d.]+(?=$|::)/g, asGroups);
  if (!isIpv4 && (address.includes('.') || !ipaddr.IPv6.isValid(address))) return undefined;
  const bytes = ipaddr.process(address).toByteArray();
  const width = 8 * bytes.length;
  return { width, bits: bytes.reduce((bits, byte) => (bits << 8n) | BigInt(byte), 0n), prefix: width };
}

function asGroups(part: string): string {
  if (!ipaddr.IPv4.isValidFourPartDecimal(part)) return part;
  return ipaddr.IPv4.parse(part).toIPv4MappedAddress().toNormalizedString().split(':').slice(-2).join(':');
}
