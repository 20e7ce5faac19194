export {
  type ConfigTree,
  type ConfigValue,
  type DeclaredKey,
  type DeclaredType,
  type ScopeKind,
} from '@conclave/config-model';
export { type BackoffOptions } from './base/backoff.js';
export { type ConfigWarning, type ConfigWarningCode, type OnConfigWarning } from './base/config-warning.js';
export { type ConnectionState } from './base/connection-state.js';
export { type Duration } from './base/duration.js';
export { type Entry, type LeaseId, type Revision } from './base/entry.js';
export * from './base/errors.js';
export {
  type ClientWarning,
  type ConnectionWarning,
  type HandoverWarning,
  type HoldingWarning,
  type LeaderWarning,
  type LockWarning,
  type JobWarning,
  type OptionWarning,
  type RegistrationWarning,
  type SemaphoreWarning,
  type WatchWarning,
} from './base/host.js';
export { type Key, type RangeSelection, type Value } from './base/key-range.js';
export {
  type CallOptions,
  type KvStore,
  type OpenWatch,
  type RequestStream,
  type StoreReplacement,
  type StreamObserver,
} from './base/kv-store.js';
export { type Clock, nodeRuntime, type Runtime, type Timer } from './base/runtime.js';
export {
  type ClientMeter,
  type ClientMetric,
  type LoggerLike,
  type SpanAttributes,
  type SpanLike,
  type TelemetryOptions,
  type TracerLike,
} from './base/telemetry-options.js';
export {
  type Metadata,
  type PausableStream,
  type StreamOptions,
  type TlsOptions,
  type Transport,
  TransportError,
  type TransportFactory,
  type TransportObserver,
  type TransportOptions,
  type TransportStream,
  type UnaryOptions,
} from './base/transport.js';
export { type CacheFiles } from './cache/cache-files.js';
export {
  type CachedEntry,
  type CachedState,
  type CacheStore,
  type PinnedState,
} from './cache/cache-store.js';
export { fileCache, type FileCacheOptions } from './cache/file-cache.js';
export {
  type ClientOptions,
  type CloseOptions,
  type ConclaveClient,
  createClient,
  type RetryOptions,
} from './client.js';
export { type AcquireOptions } from './concurrency/claims/acquisition.js';
export {
  type CampaignOptions,
  type Election,
  type ElectionOptions,
  type LeaderInfo,
  type ResumeOptions,
} from './concurrency/elections/election.js';
export { type Fence, type FencingToken } from './concurrency/fencing/fence.js';
export { isTransactionConflict } from './concurrency/fencing/fencing-gate-conflict.js';
export { fencingTableSql, type SqlDialect } from './concurrency/fencing/fencing-gate-statements.js';
export { type FencingGate, memoryFencingGate } from './concurrency/fencing/fencing-gate.js';
export { type Held, type Validity } from './concurrency/claims/held.js';
export { type RunAsLeaderOptions } from './concurrency/elections/leader-task.js';
export {
  type Leadership,
  type LeadershipRecord,
  type ResignOptions,
} from './concurrency/elections/leadership.js';
export { type Waiter } from './concurrency/locks/lock-queue.js';
export { type Elections, type Locks, type SessionOptions } from './concurrency/locks.js';
export {
  currentLock,
  type DistributedMutex,
  type LockHandle,
  type LockOptions,
  type RunOptions,
} from './concurrency/locks/mutex.js';
export { type ElectionState, type ParticipateOptions } from './concurrency/elections/participation.js';
export { type QueueReading } from './concurrency/claims/queue-entries.js';
export { type ReadHandle, type ReadLock, type ReadWriteLock } from './concurrency/locks/rwlock.js';
export { type MigrationOptions, type ScopeOptions } from './concurrency/claims/scopes.js';
export { type SemaphoreOptions } from './concurrency/locks/semaphore.js';
export { type Session } from './concurrency/claims/session.js';
export {
  sqlFencingGate,
  type SqlFencingGateOptions,
  type SqlTransaction,
} from './concurrency/fencing/sql-fencing-gate.js';
export {
  fencingMigration,
  type FencingMigration,
  type TypeOrmDataSource,
  typeOrmFencingGate,
  type TypeOrmFencingGateOptions,
  type TypeOrmGateOptions,
  type TypeOrmManager,
  type TypeOrmQueryRunner,
  type TypeOrmTransactionManager,
} from './concurrency/fencing/typeorm-fencing-gate.js';
export {
  configClass,
  type ConfigClassDefinition,
  type ConfigClassOptions,
  type ConfigClassRef,
  type ConfigPropertyOptions,
  type ConfigValidation,
  type SchemaClassDefinition,
} from './config/model/config-class.js';
export { type CheckedShape, type ConfigValueOf } from './config/model/inline-classes.js';
export { type StandardSchema } from './config/model/standard-schema.js';
export { type ConfigIdentity, type ConfigOptions, type StartMode } from './config/model/config-options.js';
export { type ConfigChange, type ConfigRef } from './config/serving/config-ref.js';
export { type ConfigValidator, type ValidationContext } from './config/model/config-validator.js';
export { type ValidatorOptions } from './config/admitting/validators.js';
export { type Configs, type LiveOptions } from './config/configs.js';
export {
  type ConfigFreshness,
  type ConfigSource,
  type DocumentView,
  type NamespaceStatus,
  type ValueOrigin,
} from './config/model/document-view.js';
export { type DeleteResult, type Kv, type PutResult, type RangeResult } from './kv/kv.js';
export {
  compare,
  type Comparison,
  type DeleteOptions,
  op,
  type Operation,
  type PutOptions,
  type RangeOptions,
  type ReadOptions,
} from './kv/operations.js';
export { type PageOptions } from './kv/paged-range.js';
export { type OperationResult, type TxnBuilder, type TxnResult } from './kv/txn.js';
export { type Lease, type LeaseState } from './lease/lease.js';
export { type LeaseInfo, type LeaseOptions, type Leases } from './lease/leases.js';
export { type Credentials } from './remote/auth/credentials.js';
export { type ClientNetwork } from './remote/client-network.js';
export { type AdminMessages, type AdminMethod } from './remote/cluster/admin-methods.js';
export {
  type AdminCallOptions,
  type ClusterApi,
  type MemberInfo,
  type MemberStatus,
} from './remote/cluster/cluster.js';
export { type SnapshotChunk } from './remote/cluster/snapshot-stream.js';
export { grpcTransport } from './remote/grpc-transport.js';
export { type NetworkOptions } from './remote/remote-network.js';
export { type TlsFiles } from './remote/tls/tls-options.js';
export { type ServiceInstance } from './services/instance.js';
export { type Cursor, type Message } from './services/message.js';
export { type RegisterOptions, type Registration, type RegistrationState } from './services/registration.js';
export { type CronTimes } from './services/jobs/due-time.js';
export { type JobRun } from './services/jobs/job-runner.js';
export { type CronSchedule } from './services/jobs/schedule-source.js';
export { type JobOptions, type ScheduledJob } from './services/jobs/timed-job.js';
export { type CronParser } from './services/jobs/timetable.js';
export { type OnceOptions, type Schedules } from './services/schedules.js';
export { type Services } from './services/services.js';
export { type PublishOptions, type SubscribeOptions, type Topics } from './services/topics.js';
export { nestLogger, type NestLoggerLike, pinoLogger, type PinoLike } from './telemetry/loggers.js';
export { openTelemetry, type OpenTelemetryLike } from './telemetry/open-telemetry.js';
export { prometheusMeter, type PromClientLike, type PromRegistryLike } from './telemetry/prometheus-meter.js';
export { type IteratedBatch } from './watch/iterate.js';
export { latest } from './watch/latest.js';
export { type BatchCause, type KeyChange, type RevisionBatch } from './watch/revision-batch.js';
export { type Codec, type Freshness, type StateEntry, type StateView } from './watch/state.js';
export {
  type IterateOptions,
  type StateOptions,
  type Watches,
  type WatchOptions,
  type WatchSurroundings,
} from './watch/watches.js';
export { type ChangeOptions, type ConfigChangeHandler } from './config/serving/change-handler.js';
export { type OnChangeOptions } from './config/serving/change-handlers.js';
export {
  type BuildContext,
  type HeldResource,
  type Resource,
  type ResourceOptions,
} from './config/resources/resource.js';
export { type DatabaseLogin } from './pools/database-login.js';
export { liveMysqlPool, livePgPool, type LivePoolOptions } from './pools/live-pool.js';
export { type Query } from './pools/pool-driver.js';
export { type LoginCheck, type LoginOptions } from './pools/pool-resource.js';
export { type HealthCheck } from './config/reporting/health-checks.js';
export { type NamedKey } from './config/model/secret-keys.js';
