export * from './access.js';
export * from './activity.js';
export * from './audit.js';
export { authorHeader, formatAuthor, parseAuthor } from './author.js';
export * from './catalogue.js';
export { CenterClient, type CenterClientOptions } from './center-client.js';
export * from './cluster.js';
export * from './coordination.js';
export {
  type ComparedEnvironment,
  type ComparedExtends,
  type ComparedValue,
  compareReleases,
  type Comparison,
  type DraftMarks,
  type EnvironmentPair,
  readEnvironments,
} from './comparison.js';
export {
  changeCount,
  changedSettings,
  type ChangedSetting,
  editsOf,
  settingsBetween,
} from './draft-changes.js';
export * from './failure.js';
export * from './instance.js';
export * from './lifecycle.js';
export { LifecycleClient } from './lifecycle-client.js';
export * from './line-diff.js';
export * from './live.js';
export * from './namespace.js';
export * from './promotion.js';
export * from './release.js';
export * from './search.js';
export * from './securing.js';
export * from './trial.js';
export * from './sharing.js';
export * from './users.js';
