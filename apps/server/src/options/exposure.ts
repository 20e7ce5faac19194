import { type Notice } from './given.js';
import { type HostUrl, isLoopback } from './listen-url.js';
import { type ServerOptions } from './server-options.js';

/** The URLs under which other machines reach this server without TLS. */
export function exposedUrls(
  options: Pick<ServerOptions, 'listenClientUrls' | 'listenClientHttpUrls'>,
): readonly HostUrl[] {
  return [...options.listenClientUrls, ...options.listenClientHttpUrls].filter(
    (url) => url.scheme === 'http' && !isLoopback(url.host),
  );
}

/** True if other machines reach a client port without a certificate, so that only a login keeps them out. */
export function hasOpenClientPort({ listenClientUrls, listenClientHttpUrls, tls }: ServerOptions): boolean {
  return [...listenClientUrls, ...listenClientHttpUrls].some(
    ({ scheme, host }) => !isLoopback(host) && (scheme === 'http' || tls?.clientCertAuth !== true),
  );
}

/** The URLs at which other machines reach the peer port without a certificate. */
export function openPeerUrls({
  listenPeerUrls,
  peerTls,
}: Pick<ServerOptions, 'listenPeerUrls' | 'peerTls'>): readonly HostUrl[] {
  return listenPeerUrls.filter(
    ({ scheme, host }) => !isLoopback(host) && (scheme === 'http' || peerTls?.clientCertAuth !== true),
  );
}

/** Warns about options that are allowed but dangerous. */
export function exposureNotices(options: ServerOptions): Notice[] {
  const notices: Notice[] = [];
  const warn = (text: string): void => void notices.push({ level: 'warn', text });
  const exposed = exposedUrls(options);
  if (exposed.length > 0) {
    const urls = exposed.map(({ text }) => text).join(', ');
    warn(
      `INSECURE: ${urls} can be reached from other machines without TLS, so passwords and data travel ` +
        'unencrypted. Set --cert-file and --key-file with https:// URLs, or listen on localhost only.',
    );
  }
  warnOfPeers(options, warn);
  if (options.maxRequestBytes > 10_485_760)
    warn('--max-request-bytes above 10485760 is not recommended: large requests delay all others');
  if (options.quotaBytes !== undefined && options.quotaBytes > 8 * 1024 ** 3) {
    warn('--quota-backend-bytes above 8 GiB is not recommended: every member stores a full copy');
  }
  for (const url of options.advertiseClientUrls.filter(({ host }) => host === '0.0.0.0' || host === '::')) {
    warn(`--advertise-client-urls contains ${url.text}, which other machines cannot reach`);
  }
  return notices;
}

/** Warns of an unprotected peer port. A program that poses as a member there can change everything. */
function warnOfPeers({ listenPeerUrls, peerTls }: ServerOptions, warn: (text: string) => void): void {
  const exposed = listenPeerUrls.filter((url) => url.scheme === 'http' && !isLoopback(url.host));
  if (exposed.length > 0) {
    const urls = exposed.map(({ text }) => text).join(', ');
    warn(
      `INSECURE: peer traffic is served at ${urls} without TLS: ` +
        'any host that can connect can impersonate a member and modify all data. Set --peer-cert-file, ' +
        '--peer-key-file, --peer-trusted-ca-file and --peer-client-cert-auth with https:// URLs.',
    );
  } else if (peerTls !== undefined && !peerTls.clientCertAuth) {
    warn(
      'peer certificates are not required: any host that can reach the peer port can impersonate a member. Set --peer-trusted-ca-file.',
    );
  }
}
