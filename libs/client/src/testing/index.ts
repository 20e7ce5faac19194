export { type EmbeddedMember, type EmbeddedOptions, startEmbedded } from './embedded-member.js';
export {
  type FakeClientOptions,
  type FakeConclave,
  fakeConclave,
  type PublishOptions,
} from './fake-conclave.js';
export { type TestValues } from './test-documents.js';
export { type PartitionDirection } from '../memory/fake-store.js';
