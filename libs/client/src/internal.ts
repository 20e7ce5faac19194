// `@conclave/client/internal`: wiring for Conclave's own server, config center and CLI. It can change in any release.
export { StoreClient } from './client.js';
export { decryptSealed, encryptSealed, type NamedKey } from './config/model/secret-keys.js';
export { grpcTransportOver } from './remote/grpc-transport.js';
