// The release pipeline for `conclave dev`, which runs it in the member's process. It must not load Nest.
export { type Releaser } from './pipeline/publishing/candidate.js';
export { readInForce } from './pipeline/publishing/in-force.js';
export { documentsPerRelease, Publisher } from './pipeline/publishing/publisher.js';
export { ReleasePipeline } from './pipeline/publishing/release-pipeline.js';
export {
  type DocumentToRelease,
  ReleaseConflictError,
  type Released,
} from './pipeline/publishing/release-request.js';
export { readRelease } from './platform/namespace/stored-namespace.js';
