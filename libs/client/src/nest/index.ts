export { configCenterLoader, type ConfigCenterLoaderOptions } from './config-service/config-center-loader.js';
export { type DecoratedClassOptions } from './config/class-metadata.js';
export { ConfigClass, ConfigKey, Secret } from './config/decorators.js';
export {
  type ConfigChangeHandler,
  OnConfigChange,
  type OnConfigChangeOptions,
} from './config/on-config-change.js';
export { type StandardSchema } from '../config/model/standard-schema.js';
export { ConclaveHealthIndicator, type HealthOptions } from './health/health-indicator.js';
export { type HealthDetails, type HealthStatus } from './health/judge-health.js';
export { type HealthResult } from './health/terminus-result.js';
export { type LeaderGuardOptions, LeaderGuard } from './leadership/leader-guard.js';
export { type FollowerContext, LeaderOnly, type LeaderOnlyOptions } from './leadership/leader-only.js';
export { type Deposition, OnDeposed, OnElected, type RoleEventOptions } from './leadership/role-events.js';
export { ConclaveExceptionFilter } from './locks/exception-filter.js';
export { WithLock, type WithLockOptions } from './locks/with-lock.js';
export { HeldLock, LeaderSignal, ScheduledAt, StopSignal } from './methods/marked-parameters.js';
export { ConclaveMetrics, type ScrapedRegistry } from './metrics/conclave-metrics.js';
export { type MetricsOptions } from './metrics/metrics-options.js';
export { ConclaveModule } from './module/conclave.module.js';
export {
  InjectConclave,
  InjectConfig,
  type InjectConfigOptions,
  type InjectDecorator,
  InjectElection,
  InjectLock,
  type InjectOptions,
  InjectResource,
} from './module/inject.js';
export {
  type ConclaveModuleAsyncOptions,
  type ConclaveModuleOptions,
  type ConfigServiceOptions,
  type ConnectionChoice,
  type FeatureOptions,
  type NamedScopes,
  type ResourceModuleOptions,
  type RoleOptions,
} from './module/options.js';
export {
  getConclaveToken,
  getConfigToken,
  getElectionToken,
  getLockToken,
  getResourceToken,
} from './module/tokens.js';
export {
  type DatabaseLogin,
  liveDataSource,
  type LiveDataSourceOptions,
  type TypeOrmAsyncOptions,
} from './resources/live-data-source.js';
export { type CronOptions } from './schedules/cron-options.js';
export { type ConfiguredCronOptions, CronOnce, type CronOnceOptions } from './schedules/cron-once.js';
export { LeaderCron, type LeaderCronOptions } from './schedules/leader-cron.js';
export { RolloutHealthCheck, type RolloutHealthCheckOptions } from './health/rollout-health-check.js';
