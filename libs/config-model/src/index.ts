export { differenceOf, leafChanges, type ValueChange } from './difference.js';
export { type DocumentText, notesAfter, valuesOf, wholeDocument } from './drafts/change-notes.js';
export { type MergeConflict, mergeDrafts, type MergedDraft } from './drafts/merge-drafts.js';
export { sameBases } from './drafts/merge-bases.js';
export {
  documentConflict,
  type DocumentVersion,
  type MergedVersion,
  mergeVersions,
  sameVersion,
} from './drafts/merge-versions.js';
export { isSameOrAbsent, mapsAbove } from './drafts/path-changes.js';
export { PathSelection } from './drafts/path-selection.js';
export { type SeenValues, storedValueReader, unseenPaths } from './drafts/seen-values.js';
export { takeValues } from './drafts/take-values.js';
export { copyValues } from './editing/copy-values.js';
export { type PartialDraft, withoutChanges } from './drafts/without-changes.js';
export { editDocument } from './editing/edit-document.js';
export { parseForEdit } from './editing/located-document.js';
export { encodeFileName, isIgnoredName } from './file-names.js';
export { fileOf, fileTextOf, FolderPaths, formatOfFile, type Placed, placeOf } from './folder-layout.js';
export { FolderManifest, type ManifestDocument, manifestFile } from './folder-manifest.js';
export { checkEdits, type ValueEdits } from './editing/value-edits.js';
export { ConfigModelError, type ConfigModelErrorCode, type Position } from './error.js';
export {
  type DocumentFormat,
  documentFormats,
  familyOf,
  type FormatFamily,
  type ParsedDocument,
  parseDocument,
  parseReleased,
  parseReleasedInSteps,
  parseStored,
  type ReleasedDocument,
  renderDocument,
} from './formats/document.js';
export { type DocumentWarning } from './formats/objection.js';
export { decodeText, decodeTextLeniently } from './formats/encoding.js';
export { flatten, unflatten } from './formats/flatten.js';
export { editPathsMax } from './limits.js';
export { valueAt } from './formats/path-resolver.js';
export { propertyLines } from './formats/properties.js';
export { typedValue } from './formats/typed-value.js';
export { beginningsOf, joinPath, mostDepth, pathSegment, plainPath, splitPath } from './formats/path.js';
export { type AddressBlock, contains, parseBlock } from './gray/address.js';
export { bucketOf, buckets, isInShare } from './gray/bucket.js';
export { checkGrayRule, type GrayMatch, type GrayPercentage } from './gray/gray-rule.js';
export {
  decodeShard,
  encodeShard,
  parseShardKey,
  type ShardedCohort,
  shardKey,
  type ShardSet,
  shardsCapability,
  shardsPrefix,
} from './gray/cohort-shards.js';
export { chooseGray, type InstanceTraits, matches } from './gray/match.js';
export {
  type ConfigKey,
  currentKey,
  devStoreKey,
  grayKey,
  type InstanceId,
  instanceKey,
  instancesPrefix,
  type NamespaceId,
  namespacePrefix,
  parseKey,
  releaseKey,
} from './keyspace/keys.js';
export {
  appKey,
  auditKey,
  auditKeysUntil,
  type CenterKey,
  centerPrefixes,
  draftKey,
  envKey,
  namespaceKey,
  objectKey,
  parseCenterKey,
  purgedKey,
  tombstoneKey,
  trialKey,
} from './keyspace/center-keys.js';
export {
  candidatesPrefix,
  type CheckId,
  checkKey,
  checkNotesPrefix,
  checksPrefix,
  verdictKey,
  verdictsPrefix,
} from './keyspace/check-keys.js';
export {
  type CandidateRow,
  type CheckNoteRow,
  checkNotesCapability,
  type CheckRow,
  decodeCandidate,
  decodeCheck,
  decodeCheckNote,
  decodeVerdict,
  encodeCandidate,
  encodeCheck,
  encodeCheckNote,
  encodeVerdict,
  type ResourceResult,
  type RestartKey,
  preflightCapability,
  probeCapability,
  type VerdictRow,
  type Violation,
} from './rows/check-rows.js';
export {
  type CatalogueObject,
  isWithin,
  objectName,
  objectPlace,
  objectsAround,
  objectScope,
  type Place,
} from './keyspace/catalogue-object.js';
export { checkedName, decodeSegment, encodeSegment, isImportableName, isName } from './keyspace/names.js';
export { formatRef, type NamespaceRef, parseRef, refText } from './keyspace/namespace-ref.js';
export { decodeNumber, encodeNumber } from './keyspace/number.js';
export {
  escapeScopedName,
  etcdElectionName,
  etcdLockName,
  parseScopedKey,
  parseScopedName,
  type Scope,
  type ScopedKey,
  type ScopedName,
  scopedNamePrefix,
  type ScopeFolder,
  scopeFolderPrefix,
  scopeFolders,
  type ScopeKind,
  scopeKinds,
  scopeOfKey,
  scopePrefix,
  scopesRoot,
  unescapeScopedName,
} from './keyspace/scopes.js';
export {
  blockingClaims,
  isMultiLockKey,
  lockNamesMax,
  multiLockSegment,
  semaphoreLimitMax,
  semaphoreLimitOf,
  semaphoreSegment,
  unblockedClaims,
} from './keyspace/claims.js';
export { byteLength, checkDepth, documentBytesMax, LimitError } from './limits.js';
export { merge, mergeTrees } from './merge.js';
export { type EffectiveDocument, overlay, type OverlayLayer } from './overlay.js';
export { type EnvFile, parseEnvFile } from './pasted/env-file.js';
export { checkNoDotenvxCiphertext } from './pasted/dotenvx.js';
export {
  type ExpandedValues,
  expandReferences,
  type References,
  variablesIncluding,
  variablesWithReferences,
  variablesWithUnbraced,
} from './pasted/env-references.js';
export { envFileName, isEnvFile } from './pasted/env-file-name.js';
export { likelySecrets } from './pasted/likely-secrets.js';
export { kindOfPasted, type PastedKind, pastedKinds, readPasted } from './pasted/pasted-values.js';
export { readValue } from './read-value.js';
export { type Actor, type ChangeNote, type ChangeNotes, namesOfActor } from './rows/actor.js';
export {
  type AuditRow,
  decodeAudit,
  encodeAudit,
  type SettingChange,
  type SettingValue,
} from './rows/audit-row.js';
export {
  type AppRow,
  decodeApp,
  decodeEnv,
  decodeNamespace,
  encodeCatalogueRow,
  type EnvRow,
  type NamespaceRow,
} from './rows/catalogue-rows.js';
export { decodeTombstone, encodeTombstone, type TombstoneRow, type Usage } from './rows/tombstone-row.js';
export { type Coordination, type DeclaredName, type FailedElection } from './rows/coordination.js';
export { type CurrentRow, decodeCurrent, encodeCurrent } from './rows/current-row.js';
export { type DocumentHead } from './rows/document-head.js';
export { abortedAfter, abortedIn } from './drafts/aborted-changes.js';
export { type AbortedChanges, decodeDraft, type DraftRow, editorsOf, encodeDraft } from './rows/draft-row.js';
export { decodeGray, encodeGray, type GrayRow } from './rows/gray-row.js';
export {
  type AppliedRelease,
  decodeInstance,
  encodeInstance,
  restartCapability,
  restartLimits,
  loadingCapability,
  loadingMaxMs,
  preloadCapability,
  stopCapability,
  type ExtendedRelease,
  type HeldRelease,
  type InstanceRow,
  type KeptRelease,
  type ReleaseSource,
  reportedTraits,
} from './rows/instance-row.js';
export {
  bytesOf,
  draftBytesMax,
  type DocumentRows,
  documentRows,
  type Publication,
  publicationRows,
  type PublishedDocument,
  requestBytesMax,
  type Row,
} from './rows/publication.js';
export {
  decodeRelease,
  encodeRelease,
  type ReleaseDiff,
  type ReleaseApproval,
  type ReleaseRow,
} from './rows/release-row.js';
export { type LocalSource, type LocalValue, sourceLimits, sourcesCapability } from './rows/local-sources.js';
export { type ReleaseNumbers } from './rows/release-numbers.js';
export {
  type JobEntry,
  type JobRecord,
  type JobRelease,
  type JobSchedule,
  type JobState,
  jobEntriesMax,
  jobExpiresAt,
  lastRestoreAt,
  withEndedRuns,
} from './rows/job-record.js';
export { type JobClaim, type JobRequest, jobRows } from './rows/job-rows.js';
export { type CanaryJob, canaryJobsMax } from './rows/canary-jobs.js';
export {
  firstLatencyBucket,
  latencyBoundsMs,
  overdueMs,
  type CountedKind,
  otherCalls,
  type RequestCounts,
  requestCountsLength,
  requestLimits,
  type RequestOutcome,
  requestOutcomes,
  type RequestPeriod,
  type RequestSample,
  requestsCapability,
  type RouteCounts,
  latestWorkMs,
  type RebuiltPool,
  type WorkKind,
  workKindOf,
  workKinds,
} from './rows/request-counts.js';
export { rowVersion } from './rows/row-reader.js';
export { decodeTrial, encodeTrial, type TrialRow } from './rows/trial-row.js';
export {
  formatSealed,
  isKeyId,
  isSealed,
  parseSealed,
  sealedPlace,
  type SealedText,
} from './secrets/sealed-text.js';
export { type ConfigTree, type ConfigValue, isTree, sameValue, setMember } from './value.js';
export { atOnce } from './steps.js';
export { rolloutOfRule, rolloutRulePrefix } from './gray/rollout-rule.js';
export { type InstanceHealth, isFailing, lateStartOf, lateStartReasons } from './rows/instance-health.js';
export {
  leastReassuring,
  rotatedDetailsMax,
  type RotatedPath,
  rotatedPathsMax,
  rotatedStates,
  rotationChecksCapability,
  rotationsCapability,
  type SecretCopy,
} from './rows/rotated-path.js';
export {
  checkKinds,
  type InstanceOutcome,
  outcomeReasonMax,
  outcomesCapability,
  type PassedChecks,
} from './rows/instance-outcome.js';
export {
  type AppId,
  decodeKeysRow,
  decodeMasterRow,
  decodeReaderKey,
  encodeKeysRow,
  encodeMasterRow,
  encodeReaderKey,
  keysRoot,
  type KeysRow,
  keysRowKey,
  type MasterRow,
  masterRowKey,
  readerKeyPlace,
  type ReaderKeyRow,
  readerKeysPrefix,
  type StoredKey,
  storedKeyPlace,
} from './secrets/key-rows.js';
export {
  dataKeyIdOf,
  dataKeyIdsIn,
  dataKeyPrefix,
  type FoundSecret,
  mapSealed,
  sealedTextsIn,
  secretsOf,
} from './secrets/secret-values.js';
export { newSecretsOf, secretAssignmentsIn } from './secrets/new-secrets.js';
export { exposedValues, valuesOverSecrets, valuesToEncrypt } from './secrets/exposed-values.js';
export {
  type DeclaredKey,
  declaredLimits,
  type DeclaredNamespace,
  declaredPrefix,
  type DeclaredRow,
  declaredRowKey,
  type DeclaredType,
  decodeDeclared,
  encodeDeclared,
  isReportable,
  type RestartRules,
} from './declared/declared-row.js';
export { restartTest } from './declared/restart-rules.js';
export { KeyChecker, type KeyWarning, keyWarningsMax } from './declared/key-checker.js';
export { combinedOpenness, keyUse } from './declared/key-use.js';
export { type Misspelling, misspellingsIn } from './declared/misspellings.js';
export { mergeKeys } from './declared/merge-keys.js';
export { secretMask, SecretPaths } from './declared/secret-paths.js';
export { editDistance, nearest } from './nearest.js';
export { formatBytes, formatDuration, formatElapsed, parseDuration, unitMs } from './units.js';
export { type OutputFormat, outputFormats, renderOutput } from './output/render-output.js';
export { type EnvExport, literalValuesHeader, renderEnvExport } from './output/env-export.js';
export { isJsonContainer, keepsAsText, keepsJsonAsText, mayBeVariableText } from './editing/variable-text.js';
export {
  booleanSpellings,
  convertScalar,
  isScalar,
  type Scalar,
  type ScalarType,
} from './text-conversion.js';
export { UnrepresentableError } from './output/unrepresentable.js';
export {
  checkVariableOptions,
  renderVariables,
  variableName,
  type VariableOptions,
  variableNaming,
} from './output/variables.js';
export {
  isRuntimePrefix,
  isRuntimeVariable,
  supervisedVariable,
  type VariableChoice,
  variableOptionsOf,
} from './output/variable-policy.js';
export { secretVariablesIn, secretVariablesMark } from './output/secret-variables.js';
export { mergeNamespaces } from './output/merge-namespaces.js';
export { type ParseCache, type ParseOutcome, setParseCache } from './formats/parse-cache.js';
export { certificatesIn } from './connection/certificates.js';
export {
  appKeyFor,
  type ConnectionUrl,
  formatConnectionUrl,
  parseConnectionUrl,
} from './connection/connection-url.js';
export { type NameChoice, objectionToFlags, objectionToUrl } from './connection/name-choice.js';
