import { type DocumentFormat, documentFormats } from '../formats/document.js';
import { encodeSegment } from '../keyspace/names.js';
import { formatRef, type NamespaceRef, parseRef } from '../keyspace/namespace-ref.js';
import { type ConfigValue, isTree } from '../value.js';
import { restartLimits } from './instance-row.js';
import { readReleaseNumbers, releaseNumbersField } from './release-numbers.js';
import {
  type RequestPeriod,
  requestPeriods,
  type RequestSample,
  requestSamplesOf,
} from './request-counts.js';
import { RowReader, rowVersion } from './row-reader.js';

/** The capability that an instance reports when it responds to checks. */
export const preflightCapability = 'preflight';

/** The capability of an instance that responds to a check without candidates only after it has passed its health check. */
export const probeCapability = 'probes';

/** The capability of an instance that writes a {@link CheckNoteRow} on request. */
export const checkNotesCapability = 'check-notes';

/** A request to validate candidates. It is written after them. */
export interface CheckRow {
  /** The instances that must respond, by the names in their keys. */
  readonly targets: readonly string[];
  readonly candidates: number;
  /** The SHA-256 of the candidate rows, concatenated in order. */
  readonly hash: string;
  /**
   * The lease for verdicts. It is not the check's own, because attaching a key to a lease needs write permission
   * for all of the lease's keys.
   */
  readonly verdictLease: bigint;
  /**
   * The revisions of the current releases that the commit compares, by `app/namespace`. An instance waits until it has
   * them. Absent for probes.
   */
  readonly revisions?: ReadonlyMap<string, bigint>;
  /**
   * Lets the target build the resources that these candidates change, by `app/namespace`. A candidate can name any
   * host, so the center sets it only for a change that the caller could release.
   */
  readonly connect?: readonly string[];
  /** Requests the counts of the application's HTTP requests, instead of a health check. */
  readonly requests?: RequestPeriod;
  /** Requests a note under this ID before user code runs. The instance deletes it `keepMs` after its response. */
  readonly note?: { readonly id: string; readonly keepMs: number };
}

/** The process that has begun a check. */
export interface CheckNoteRow {
  /** The name in the key of its report. */
  readonly instance: string;
  readonly instanceId: string;
  readonly startedAt: number;
}

/** A document as it would be after a release. Its secrets are encrypted. */
export interface CandidateRow {
  readonly ref: NamespaceRef;
  readonly format: DocumentFormat;
  readonly extends: readonly NamespaceRef[];
  readonly content: string;
  /** True for the current release of a base, for instances that do not read it yet. */
  readonly isBase: boolean;
}

export interface Violation {
  /** `app/namespace`; absent for a validator of all namespaces. */
  readonly namespace?: string;
  readonly message: string;
  /** False when the current release has the same violation. */
  readonly isNew: boolean;
  /** Set when the instance cannot decrypt a secret of the namespace. */
  readonly isDecryptionFailure?: true;
}

/** A changed value, such as one that the instance would apply only at its next start. */
export interface RestartKey {
  /** `app/namespace`. */
  readonly namespace: string;
  readonly path: string;
}

const resourceStates = ['passed', 'rejected', 'timeout'] as const;

/** A resource that has opted in to preflight, and that the candidates would rebuild. */
export interface ResourceResult {
  /** `app/namespace`. */
  readonly namespace: string;
  readonly name: string;
  /** Absent unless the instance has tried it. A rejection also has a violation. */
  readonly state?: (typeof resourceStates)[number];
}

/** The response of one instance. */
export interface VerdictRow {
  readonly hash: string;
  /** The number of config classes and validators that ran. */
  readonly validators: number;
  readonly violations: readonly Violation[];
  readonly restartKeys?: readonly RestartKey[];
  /** The changed live variables that the application has read during startup. */
  readonly startupKeys?: readonly RestartKey[];
  /** The changed values that no config class or validator covers. */
  readonly uncheckedKeys?: readonly RestartKey[];
  readonly resources?: readonly ResourceResult[];
  /** Set while the instance finds out which violations are new. Another verdict follows. */
  readonly isProvisional?: true;
  /** In the response to a probe, identifies the process like its report does. */
  readonly startedAt?: number;
  /** One for each process of the instance that counts its requests. */
  readonly requests?: readonly RequestSample[];
}

const violationsMax = 50;
const resourcesMax = 20;
const resourceNameMax = 100;
const messageLengthMax = 1_000;

export function encodeCheck(row: CheckRow): string {
  const revisions = row.revisions && (releaseNumbersField(row.revisions) ?? {});
  return JSON.stringify({
    version: rowVersion,
    ...row,
    verdictLease: row.verdictLease.toString(),
    revisions,
  });
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeCheck(text: string): CheckRow {
  const row = RowReader.open(text, 'the check');
  const lease = row.string('verdictLease');
  if (!/^-?\d{1,20}$/.test(lease)) throw row.wrong('verdictLease', 'a decimal string');
  return {
    targets: row.strings('targets'),
    candidates: row.integer('candidates'),
    hash: row.string('hash'),
    verdictLease: BigInt(lease),
    ...(row.has('revisions') ? { revisions: readReleaseNumbers(row, 'revisions') } : {}),
    ...(row.has('connect') ? { connect: row.strings('connect') } : {}),
    ...(row.has('requests') ? { requests: row.oneOf('requests', requestPeriods) } : {}),
    ...(row.has('note') ? { note: noteRequestOf(row) } : {}),
  };
}

function noteRequestOf(row: RowReader): CheckRow['note'] {
  const note = row.raw('note') ?? null;
  const { id, keepMs } = isTree(note) ? note : {};
  if (typeof id !== 'string' || typeof keepMs !== 'number')
    throw row.wrong('note', 'an object with id and keepMs');
  return { id, keepMs };
}

export function encodeCheckNote({ instance, instanceId, startedAt }: CheckNoteRow): string {
  return JSON.stringify({ version: rowVersion, instance, instanceId, startedAt });
}

/** @throws ConfigModelError for a malformed row, or a name that no report can have. */
export function decodeCheckNote(text: string): CheckNoteRow {
  const row = RowReader.open(text, 'the note of a check');
  const [instance, instanceId] = [row.string('instance'), row.string('instanceId')];
  for (const name of [instance, instanceId]) encodeSegment(name, 'instance');
  return { instance, instanceId, startedAt: row.integer('startedAt') };
}

export function encodeCandidate({ ref, format, extends: bases, content, isBase }: CandidateRow): string {
  const names = { ref: formatRef(ref), extends: bases.map(formatRef) };
  return JSON.stringify({ version: rowVersion, ...names, format, content, isBase });
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeCandidate(text: string): CandidateRow {
  const row = RowReader.open(text, 'the candidate');
  return {
    ref: parseRef(row.string('ref')),
    format: row.oneOf('format', documentFormats),
    extends: row.strings('extends').map(parseRef),
    content: row.string('content'),
    isBase: row.boolean('isBase'),
  };
}

export function encodeVerdict(row: VerdictRow): string {
  const restartKeys = row.restartKeys && boundedKeys(row.restartKeys);
  const startupKeys = row.startupKeys && boundedKeys(row.startupKeys);
  const uncheckedKeys = row.uncheckedKeys && boundedKeys(row.uncheckedKeys);
  const violations = bounded(row.violations);
  return JSON.stringify({ version: rowVersion, ...row, violations, restartKeys, startupKeys, uncheckedKeys });
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeVerdict(text: string): VerdictRow {
  const row = RowReader.open(text, 'the verdict');
  const list = row.raw('violations');
  if (!Array.isArray(list)) throw row.wrong('violations', 'a list');
  const violations = (list as readonly ConfigValue[]).map((item): Violation => {
    const { namespace, message, isNew, isDecryptionFailure } = isTree(item) ? item : {};
    if (typeof message !== 'string') throw row.wrong('violations', 'a list of objects with a message');
    return {
      ...(typeof namespace === 'string' ? { namespace } : {}),
      message,
      isNew: isNew !== false,
      ...(isDecryptionFailure === true && { isDecryptionFailure }),
    };
  });
  const [restartKeys, uncheckedKeys] = [keysOf(row.raw('restartKeys')), keysOf(row.raw('uncheckedKeys'))];
  const startupKeys = keysOf(row.raw('startupKeys'));
  const resources = resourcesOf(row.raw('resources'));
  const requests = requestSamplesOf(row.raw('requests'));
  return {
    hash: row.string('hash'),
    validators: row.integer('validators'),
    violations: bounded(violations),
    ...(restartKeys && { restartKeys }),
    ...(startupKeys && { startupKeys }),
    ...(uncheckedKeys && { uncheckedKeys }),
    ...(resources.length > 0 && { resources }),
    ...(row.raw('isProvisional') === true ? { isProvisional: true } : {}),
    ...(row.has('startedAt') ? { startedAt: row.integer('startedAt') } : {}),
    ...(requests && { requests }),
  };
}

function resourcesOf(list: ConfigValue | undefined): readonly ResourceResult[] {
  const items = Array.isArray(list) ? (list as readonly ConfigValue[]).slice(0, resourcesMax) : [];
  return items.filter(isTree).flatMap(({ namespace, name, state: given }) => {
    if (typeof namespace !== 'string' || typeof name !== 'string') return [];
    const state = resourceStates.find((known) => known === given);
    return { namespace, name: name.slice(0, resourceNameMax), ...(state && { state }) };
  });
}

function keysOf(list: ConfigValue | undefined): readonly RestartKey[] | undefined {
  const keys = (Array.isArray(list) ? (list as readonly ConfigValue[]) : []).flatMap((item) => {
    const { namespace, path } = isTree(item) ? item : {};
    return typeof namespace === 'string' && typeof path === 'string' ? { namespace, path } : [];
  });
  return keys.length === 0 ? undefined : boundedKeys(keys);
}

function boundedKeys(keys: readonly RestartKey[]): readonly RestartKey[] {
  return keys
    .slice(0, restartLimits.paths)
    .map((key) => ({ ...key, path: key.path.slice(0, restartLimits.length) }));
}

/** New violations come first, so that the limit never turns a rejection into a pass. */
function bounded(violations: readonly Violation[]): readonly Violation[] {
  return [...violations]
    .sort((a, b) => Number(b.isNew) - Number(a.isNew))
    .slice(0, violationsMax)
    .map((violation) => ({ ...violation, message: violation.message.slice(0, messageLengthMax) }));
}
