import { type Check } from './check.js';

/** Pairs of files that must be given together. */
const pairs = [
  ['certFile', 'keyFile'],
  ['peerCertFile', 'peerKeyFile'],
  ['peerClientCertFile', 'peerClientKeyFile'],
] as const;

/** The options that restrict who may connect to a port. */
const ports = [
  {
    cert: 'certFile',
    ca: 'trustedCaFile',
    auth: 'clientCertAuth',
    crl: 'clientCrlFile',
    commonNames: 'clientCertAllowedCn',
    hostNames: 'clientCertAllowedHostname',
  },
  {
    cert: 'peerCertFile',
    ca: 'peerTrustedCaFile',
    auth: 'peerClientCertAuth',
    crl: 'peerCrlFile',
    commonNames: 'peerCertAllowedCn',
    hostNames: 'peerCertAllowedHostname',
  },
] as const;

/** Finds certificates that cannot be used, and restrictions that would have no effect. */
export function checkCertificates(check: Check): void {
  for (const [cert, key] of pairs) {
    if (check.options[cert] !== '' && check.options[key] === '') check.require(key, cert);
    if (check.options[key] !== '' && check.options[cert] === '') check.require(cert, key);
  }
  for (const port of ports) checkPort(check, port);
  for (const option of [...pairs.flat(), ...ports.flatMap(({ ca, crl }) => [ca, crl])]) {
    const path = check.options[option];
    if (path !== '' && check.disk.readText(path) === undefined)
      check.refuse(option, path, 'the file cannot be read');
  }
  checkTlsIsUsed(check);
  checkOptionalCertificates(check);
  checkVersions(check);
}

/** Rejects TLS settings that protect no listener, because the operator relies on them to keep clients out. */
function checkTlsIsUsed(check: Check): void {
  const { options } = check;
  const sides = [
    {
      settings: ['trustedCaFile', 'certFile', 'autoTls'],
      urls: [...options.listenClientUrls, ...options.listenClientHttpUrls, ...options.listenMetricsUrls],
      remedy: 'use https:// in --listen-client-urls, with --cert-file and --key-file',
    },
    {
      settings: ['peerTrustedCaFile', 'peerCertFile'],
      // Behind a proxy that terminates TLS, members still use the certificates to dial each other.
      urls: [...options.listenPeerUrls, ...options.initialAdvertisePeerUrls],
      remedy: 'use https:// in --listen-peer-urls, with --peer-cert-file and --peer-key-file',
    },
  ] as const;
  for (const { settings, urls, remedy } of sides) {
    const unused = settings.find((setting) => Boolean(options[setting]));
    if (unused !== undefined && !urls.some(({ scheme }) => scheme === 'https'))
      check.refuse(unused, undefined, `has no effect without TLS; ${remedy}, or remove the setting`);
  }
  if (options.peerTrustedCaFile !== '' && options.peerCertFile === '')
    check.require('peerCertFile', 'peerTrustedCaFile');
}

function checkOptionalCertificates(check: Check): void {
  const { clientCertOptional, clientCertAuth, trustedCaFile } = check.options;
  if (!clientCertOptional) return;
  if (clientCertAuth)
    check.refuse('clientCertOptional', 'true', 'conflicts with --client-cert-auth; set only one of them');
  else if (trustedCaFile === '') check.require('trustedCaFile', 'clientCertOptional');
}

function checkPort(check: Check, port: (typeof ports)[number]): void {
  const { options } = check;
  const { cert, ca, auth, crl, commonNames, hostNames } = port;
  if (options[auth] && options[ca] === '') check.require(ca, auth);
  for (const restriction of [crl, commonNames, hostNames]) {
    if (options[restriction].length === 0) continue;
    if (options[cert] === '' && !(cert === 'certFile' && options.autoTls)) check.require(cert, restriction);
    if (options[ca] === '') check.require(ca, restriction);
  }
  if (options[commonNames].length > 0 && options[hostNames].length > 0) {
    check.refuse(hostNames, options[hostNames].join(','), 'set either common names or host names, not both');
  }
}

function checkVersions(check: Check): void {
  const { tlsMinVersion, tlsMaxVersion, cipherSuites } = check.options;
  if (tlsMaxVersion !== '' && tlsMaxVersion < tlsMinVersion) {
    check.refuse(
      'tlsMaxVersion',
      tlsMaxVersion,
      `must not be lower than --tls-min-version (${tlsMinVersion})`,
    );
  }
  const isOnlyForTls13 =
    cipherSuites !== '' && cipherSuites.split(':').every((name) => name.startsWith('TLS_'));
  if (tlsMaxVersion === 'TLS1.2' && isOnlyForTls13) {
    check.refuse(
      'cipherSuites',
      cipherSuites.replaceAll(':', ','),
      'must include a TLS 1.2 cipher suite, because --tls-max-version excludes TLS 1.3',
    );
  }
}
