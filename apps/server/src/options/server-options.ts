import { readArguments } from './arguments.js';
import { type AutoCompactionSetting, parseAutoCompaction } from './auto-compaction.js';
import { readConfigFile } from './config-file.js';
import { applyDefaultRetention, defaultRetentionVariable } from './default-retention.js';
import { ownCertificateFiles } from './own-certificate-files.js';
import { judgeEtcdOnly } from './etcd-only.js';
import { type Environment, readEnvironment } from './environment.js';
import { flagTable, type OptionName, type OptionValues } from './flag-table.js';
import { securityFlags } from './flags/security.js';
import { emptySource, type Given, mistakeAbout, type Notice, parseGiven, type Source } from './given.js';
import { type InitialCluster, parseInitialCluster } from './initial-cluster.js';
import { movePorts } from './moved-ports.js';
import { type Mistake, OptionsError } from './options-error.js';
import { deriveRecovery, recoveryOptions } from './recovery.js';
import { exposureNotices } from './exposure.js';
import { findMistakes } from './validation.js';

/** The certificates of the client port or the peer port. The files are read when the server starts. */
export interface TlsOptions {
  readonly certFile: string;
  readonly keyFile: string;
  /** The authorities that sign the certificates of clients and other members; may be empty. */
  readonly trustedCaFile: string;
  /**
   * True when clients must present a certificate. As in etcd, a CA file implies it, except with
   * `--client-cert-optional`.
   */
  readonly clientCertAuth: boolean;
  /** The list of certificates that these authorities have revoked; may be empty. */
  readonly crlFile: string;
  /** The certificate must contain one of these names. At most one of the two lists is not empty. */
  readonly allowedCommonNames: readonly string[];
  readonly allowedHostNames: readonly string[];
}

/**
 * The values of all options: those of the table, and others that are derived from several of them. Durations
 * are milliseconds, sizes are bytes.
 */
export interface ServerOptions extends OptionValues {
  /**
   * The founding members. After {@link readOptions} has accepted a member that starts for the first time,
   * they include this member.
   */
  readonly initialMembers: InitialCluster;
  /** False if `initialAdvertisePeerUrls` is only the default. */
  readonly hasExplicitPeerUrls: boolean;
  /** The size of the store at which writes are refused; undefined without a quota. */
  readonly quotaBytes: number | undefined;
  readonly autoCompaction: AutoCompactionSetting;
  readonly tls: TlsOptions | undefined;
  /** The certificates for connections from other members. */
  readonly peerTls: TlsOptions | undefined;
  /** The certificates for connections to other members. */
  readonly peerClientTls: TlsOptions | undefined;
}

/** Access to the disk, as far as reading the options needs it. */
export interface OptionsDisk {
  /** Returns the content of a text file; undefined when it cannot be read. */
  readText(path: string): string | undefined;
  /** True when a directory has the state of a member that has run before. */
  holdsMember(dataDir: string): boolean;
}

export interface OptionsInput {
  /** The words after `conclave server`. */
  readonly argv: readonly string[];
  readonly env: Environment;
  readonly disk: OptionsDisk;
}

export interface ParsedOptions {
  readonly options: ServerOptions;
  /** Messages to log at the start: ignored variables, flags without effect, warnings about exposure. */
  readonly notices: readonly Notice[];
}

const defaultQuotaBytes = 2 * 1024 ** 3;

/**
 * Reads all options. The command line takes precedence over the environment, which takes precedence over the
 * defaults. `CONCLAVE_X` and `ETCD_X` must be equal when both are set. With `--config-file`, only the recovery
 * flags may differ from the file.
 *
 * @throws OptionsError with all mistakes, if there are any.
 */
export function readOptions(input: OptionsInput): ParsedOptions {
  const source = mergeSources(input);
  movePorts(source.given);
  applyDefaultRetention(source, input.env[defaultRetentionVariable]);
  const values = parseGiven(source.given, source.mistakes);
  const options = deriveOptions(values, source);
  const etcdOnly = judgeEtcdOnly(source.givenToEtcd.values());
  source.mistakes.push(
    ...etcdOnly.mistakes,
    ...findMistakes(options, new Set(source.given.keys()), input.disk),
  );
  if (source.mistakes.length > 0) throw new OptionsError(source.mistakes);
  return {
    options,
    notices: [
      ...source.notices,
      ...withoutEffect(source.given),
      ...etcdOnly.notices,
      ...exposureNotices(options),
    ],
  };
}

/**
 * Makes the options of an embedded server from texts: `{ name: 'a', dataDir: '…' }`. All others have their
 * defaults.
 */
export function optionsFrom(
  texts: Readonly<Partial<Record<OptionName, string>>>,
  disk: OptionsDisk,
): ParsedOptions {
  const argv = Object.entries(texts).map(
    ([option, text]) => `--${flagTable[option as OptionName].flag}=${text}`,
  );
  return readOptions({ argv, env: {}, disk });
}

function mergeSources({ argv, env, disk }: OptionsInput): Source {
  const fromArguments = readArguments(argv);
  const fromEnvironment = readEnvironment(env);
  const file = fromArguments.given.get('configFile') ?? fromEnvironment.given.get('configFile');
  if (file !== undefined && file.text !== '') return onlyFile(file, fromArguments, fromEnvironment, disk);
  const merged = emptySource();
  for (const source of [fromEnvironment, fromArguments]) {
    merged.mistakes.push(...source.mistakes);
    merged.notices.push(...source.notices);
    for (const [option, given] of source.given) {
      const shadowed = merged.given.get(option);
      if (shadowed !== undefined && shadowed.text !== given.text) reportShadowed(shadowed, given, merged);
      merged.given.set(option, given);
    }
    for (const [name, given] of source.givenToEtcd) merged.givenToEtcd.set(name, given);
  }
  return merged;
}

/** A flag overrides its variable, unless that would drop a security setting. */
function reportShadowed(variable: Given, flag: Given, source: Source): void {
  if (variable.option in securityFlags) {
    const problem = `conflicts with ${flag.subject}, which is "${flag.text}"; remove one of them`;
    source.mistakes.push({ subject: variable.subject, given: variable.text, problem });
  } else {
    const text = `${variable.subject} is ignored because ${flag.subject} is set`;
    source.notices.push({ level: 'warn', text });
  }
}

function onlyFile(file: Given, fromArguments: Source, fromEnvironment: Source, disk: OptionsDisk): Source {
  const content = disk.readText(file.text);
  const source = content === undefined ? emptySource() : readConfigFile(file.text, content);
  if (content === undefined) {
    source.mistakes.push({ subject: file.subject, given: file.text, problem: 'the file cannot be read' });
  }
  for (const other of [fromArguments, fromEnvironment]) {
    source.mistakes.push(...other.mistakes);
    for (const given of other.given.values()) {
      if (given.option === 'configFile') continue;
      if (other === fromArguments && recoveryOptions.has(given.option)) source.given.set(given.option, given);
      else if (source.given.get(given.option)?.text !== given.text)
        source.mistakes.push(nextToFile(given, file));
    }
    for (const [name, given] of other.givenToEtcd)
      if (!source.givenToEtcd.has(name)) source.givenToEtcd.set(name, given);
  }
  source.given.set('configFile', file);
  return source;
}

/** The value is not quoted, because it can contain a password. */
function nextToFile({ option, subject }: Given, file: Given): Mistake {
  const { flag } = flagTable[option];
  const remedy = recoveryOptions.has(option)
    ? `pass --${flag} on the command line instead`
    : `set "${flag}" in ${file.text} instead, or remove it`;
  return { subject, given: undefined, problem: `cannot be combined with ${file.subject}; ${remedy}` };
}

function deriveOptions(values: OptionValues, source: Source): ServerOptions {
  const peerTls = derivePeerTls(values);
  const dataDir = values.dataDir === '' ? `${values.name}.etcd` : values.dataDir;
  const initialMembers = deriveInitialMembers(values, source);
  return {
    ...values,
    ...deriveRecovery(values, initialMembers, source),
    dataDir,
    initialMembers,
    hasExplicitPeerUrls: source.given.has('initialAdvertisePeerUrls'),
    quotaBytes: values.quotaBackendBytes < 0 ? undefined : values.quotaBackendBytes || defaultQuotaBytes,
    autoCompaction: deriveAutoCompaction(values, source),
    tls: deriveClientPortTls(values, dataDir),
    peerTls,
    peerClientTls: derivePeerClientTls(peerTls, values),
  };
}

function deriveInitialMembers(values: OptionValues, source: Source): InitialCluster {
  if (values.initialCluster === '') {
    return new Map([[values.name, values.initialAdvertisePeerUrls.map(({ text }) => text).sort()]]);
  }
  const problems: string[] = [];
  const cluster = parseInitialCluster(values.initialCluster, problems);
  if (problems.length > 0) addMistake('initialCluster', problems.join('; '), source);
  return cluster;
}

function deriveAutoCompaction(values: OptionValues, source: Source): AutoCompactionSetting {
  const parsed = parseAutoCompaction(values.autoCompactionMode, values.autoCompactionRetention);
  if (typeof parsed !== 'string') return parsed;
  addMistake('autoCompactionRetention', parsed, source);
  return { mode: 'off' };
}

function addMistake(option: OptionName, problem: string, source: Source): void {
  const flag = flagTable[option];
  const given = source.given.get(option);
  source.mistakes.push(mistakeAbout(flag, given?.subject ?? `--${flag.flag}`, given?.text, problem));
}

/** Returns undefined when a port has no certificate of its own. The port has no TLS then. */
function deriveTls(tls: TlsOptions): TlsOptions | undefined {
  return tls.certFile === '' || tls.keyFile === '' ? undefined : tls;
}

function deriveClientPortTls(values: OptionValues, dataDir: string): TlsOptions | undefined {
  const { autoTls, certFile, keyFile } = values;
  return deriveTls({
    ...(autoTls && certFile === '' ? ownCertificateFiles(dataDir) : { certFile, keyFile }),
    trustedCaFile: values.trustedCaFile,
    clientCertAuth: values.clientCertAuth || (values.trustedCaFile !== '' && !values.clientCertOptional),
    crlFile: values.clientCrlFile,
    allowedCommonNames: values.clientCertAllowedCn,
    allowedHostNames: values.clientCertAllowedHostname,
  });
}

function derivePeerTls(values: OptionValues): TlsOptions | undefined {
  return deriveTls({
    certFile: values.peerCertFile,
    keyFile: values.peerKeyFile,
    trustedCaFile: values.peerTrustedCaFile,
    clientCertAuth: values.peerClientCertAuth || values.peerTrustedCaFile !== '',
    crlFile: values.peerCrlFile,
    allowedCommonNames: values.peerCertAllowedCn,
    allowedHostNames: values.peerCertAllowedHostname,
  });
}

function derivePeerClientTls(
  peerTls: TlsOptions | undefined,
  { peerClientCertFile, peerClientKeyFile }: OptionValues,
): TlsOptions | undefined {
  if (peerTls === undefined || peerClientCertFile === '') return peerTls;
  return { ...peerTls, certFile: peerClientCertFile, keyFile: peerClientKeyFile };
}

function withoutEffect(given: ReadonlyMap<OptionName, Given>): Notice[] {
  return [...given.values()].flatMap(({ option, subject, text }) => {
    const flag = flagTable[option];
    if (flag.withoutEffect === undefined || text === flag.defaultText) return [];
    return [
      { level: 'info' as const, text: `${subject} is accepted but has no effect: ${flag.withoutEffect}` },
    ];
  });
}
