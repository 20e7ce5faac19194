import { type ExitMember, type ExitRoute } from '../base/exit/exit-thread.js';
import { type Tokens } from './auth/tokens.js';
import { type ClusterConnection } from './connection/connection.js';
import { parseEndpoint } from './connection/endpoint.js';
import { type TlsSource } from './tls/tls-source.js';

/** The client's current endpoints and credentials, as data that can be copied to another thread. */
export function exitRoute(connection: ClusterConnection, tokens: Tokens, source: TlsSource): ExitRoute {
  const members = connection.knownEndpoints().flatMap((endpoint): ExitMember[] => {
    try {
      return [memberAt(endpoint, source)];
    } catch {
      // The client cannot connect either: the address is malformed, or its certificates were never read.
      return [];
    }
  });
  return { members, metadata: tokens.metadata, login: tokens.lastLogin };
}

function memberAt(endpoint: string, source: TlsSource): ExitMember {
  const { host, port, scheme } = parseEndpoint(endpoint);
  const options = scheme === 'http' ? undefined : source.current();
  if (options === undefined && scheme !== 'https') return { host, port, tls: undefined };
  const { ca, cert, key, serverName } = options ?? {};
  return { host, port, tls: { ca, cert, key, serverName } };
}
