import { InvalidArgumentError } from '../../base/errors.js';

/** The address at which a member listens for clients. */
export interface EndpointAddress {
  readonly host: string;
  readonly port: number;
  /**
   * Undefined when the endpoint names no scheme. The connection is encrypted then if the client has TLS
   * options.
   */
  readonly scheme: 'http' | 'https' | undefined;
}

const defaultPort = 2_379;
const addressPattern = /^(?:(https?):\/\/)?(\[[0-9a-fA-F:.]+\]|[^\s:/?#@[\]]+)(?::(\d{1,5}))?\/?$/;

/**
 * Reads `http://host:port`, `https://host:port` or `host:port`; IPv6 addresses stand in brackets; the default
 * port is etcd's, 2379.
 *
 * @throws InvalidArgumentError for anything else.
 */
export function parseEndpoint(endpoint: string): EndpointAddress {
  // JavaScript may give anything, and `exec` would read undefined as a name.
  const match = typeof endpoint === 'string' ? addressPattern.exec(endpoint) : null;
  const port = match?.[3] === undefined ? defaultPort : Number(match[3]);
  const host = match?.[2];
  if (host === undefined || port < 1 || port > 65_535) {
    throw new InvalidArgumentError(
      `endpoints: ${JSON.stringify(endpoint)} is not an address; use 'http://host:port', 'https://host:port' or 'host:port'`,
    );
  }
  const scheme = match?.[1] as 'http' | 'https' | undefined;
  return { host: host.replace(/^\[|\]$/g, ''), port, scheme };
}

/** True if a connection to the endpoint uses TLS. @throws as {@link parseEndpoint} */
export function isEncrypted(endpoint: string, hasTlsOptions: boolean): boolean {
  const { scheme } = parseEndpoint(endpoint);
  return scheme === undefined ? hasTlsOptions : scheme === 'https';
}

/** False for an address that this client cannot dial, such as a unix socket, which members may advertise. */
export function isAddress(endpoint: string): boolean {
  try {
    parseEndpoint(endpoint);
    return true;
  } catch {
    return false;
  }
}
