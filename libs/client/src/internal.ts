// `@conclave/client/internal`: wiring for Conclave's own server, config center and CLI. It can change in any release.
export { StoreClient } from './client.js';
export { decryptSealed, encryptSealed, type NamedKey } from './config/model/secret-keys.js';
export { grpcTransportOver } from './remote/grpc-transport.js';
export { internal, type InternalConfigOptions } from './config/model/config-options.js';
export { identityOf } from './config/admitting/wrapper-check.js';
export { type ConfigInternals, internalsOf } from './config/config-internals.js';
export { isReady } from './config/reporting/combined-report.js';
export { noResult } from './config/reporting/health-checks.js';
export { failuresMax } from './config/serving/health-verdict.js';
export { presumedStartMs } from './config/serving/outcomes.js';
export { filesIn } from './process/application-files.js';
export { InstanceChannel, instanceVariable, type SharedInstance } from './process/instance-channel.js';
export { planOf as processPlanOf, type ProcessPlan, variablesToSet } from './process/process-plan.js';
export { thisProcess } from './process/this-process.js';
export { fromUrl } from './remote/remote-network.js';
export { storeTimeOf } from './base/store-time.js';
export { decodeMessage, floorOf, topicKeys } from './services/message.js';
export { RequestCounter } from './requests/request-counter.js';
