import { accessEn } from './access.js';
import { approvalsEn } from './approvals.js';
import { auditActionsEn } from './audit-actions.js';
import { bringingEn } from './bringing.js';
import { changesEn } from './changes.js';
import { clusterEn } from './cluster.js';
import { compareEn } from './compare.js';
import { coordinationEn } from './coordination.js';
import { scheduledJobsEn } from './scheduled-jobs.js';
import { evidenceEn } from './evidence.js';
import { findingEn } from './finding.js';
import { homeEn } from './home.js';
import { appRestoreEn } from './app-restore.js';
import { importEn } from './import-export.js';
import { jobsEn } from './jobs.js';
import { lifecycleEn } from './lifecycle.js';
import { requestsEn } from './requests.js';
import { rolloutsEn } from './rollouts.js';
import { secretsEn } from './secrets.js';
import { loginEn } from './login.js';
import { declaredEn } from './declared.js';
import { outcomesEn } from './outcomes.js';
import { preflightEn } from './preflight.js';
import { restoreEn } from './restore.js';
import { sharingEn } from './sharing.js';
import { signInEn } from './sign-in.js';
import { trialEn } from './trial.js';
import { usersEn } from './users.js';
import { verdictsEn } from './verdicts.js';
import { webhooksEn } from './webhooks.js';

/** All texts of the console. `zh.ts` must have the same keys: a missing one is a compile error. */
export const en = {
  overview: 'Overview',
  config: 'Config',
  instances: 'Instances',
  otherLanguage: '中文',
  theme: 'Toggle dark mode',
  pages: 'Pages',
  environment: 'Environment',
  production: 'Production',
  asOf: 'Disconnected · last updated {{time}}',
  noAnswer: 'Config center unreachable',
  memberOutOfService: 'Member out of service · use another member',
  offline: 'Editing is disabled until the connection to the config center is restored.',
  pageFailed: 'This page could not be loaded. The config center may be restarting; retry in a moment.',
  pageIncomplete: 'Part of this page could not be loaded, so its lists may be incomplete:',
  releasedAlso: 'This release also changed other namespaces. Check their instances:',
  tryAgain: 'Retry',
  unknownOutcome:
    'The outcome of your last change is unknown, because its response was lost. Check whether it was applied before you retry.',
  cancel: 'Cancel',
  save: 'Save',
  copy: 'Copy',
  copied: 'Copied',
  loading: 'Loading',
  unverified: '{{name}} (unverified name)',
  // Punctuation between parts that components join
  colon: ': ',
  comma: ', ',
  semicolon: '; ',
  sentenceGap: ' ',
  listSeparator: ', ',
  // User name
  whoTitle: 'Enter your name',
  whoText:
    'Your name is recorded with your changes in the release history and audit log. It is not verified.',
  whoField: 'Your name',
  whoSave: 'Save name',
  // Overview
  whatChanged: 'Recent changes',
  allApps: 'All apps in {{env}}',
  nothingChanged: 'No releases yet',
  release: 'release {{number}}',
  stillRuns: 'still runs release {{number}}',
  lacksBase: 'inherited values missing',
  andMore_one: 'and {{count, number}} more',
  andMore_other: 'and {{count, number}} more',
  undone: 'Rolled back',
  backTo: 'Rollback to release {{number}}',
  backToOf: 'Rollback to release {{number}} of {{name}}',
  needsSomebody: 'Needs attention',
  allGood: 'No issues. All instances are up to date.',
  notKnown: 'Could not load the status from the config center.',
  stepValue: 'Add a key to an app.',
  stepRelease: 'Release the draft.',
  stepInstance: 'Start a service that reads the key. Its status appears here.',
  rejectedBy_one: '{{count, number}} instance rejected {{name}}',
  rejectedBy_other: '{{count, number}} instances rejected {{name}}',
  behind_one: '{{count, number}} instance has not applied {{name}} yet',
  behind_other: '{{count, number}} instances have not applied {{name}} yet',
  draftConflicts: 'The draft of {{name}} conflicts with a newer release',
  draftWaits: '{{name}} has an unreleased draft, saved {{time}}',
  appliedOf: '{{applied}} of {{all}} applied',
  failedOf: '{{failed}} of {{all}} failing',
  noInstances: 'no instances',
  'action_rolled-back': 'rolled back',
  'action_draft-discarded': 'Discarded the {{name}} draft',
  'action_app-created': 'Created app {{name}}',
  'action_env-created': 'Created environment {{name}}',
  'action_namespace-created': 'Created namespace {{name}}',
  'action_namespace-changed': 'Updated {{name}} settings',
  // Config
  apps: 'Apps',
  noApps: 'No apps yet. Create an app or import existing configuration.',
  filterApps: 'Filter by name',
  noSuchApp: 'No apps or namespaces match the filter.',
  namespaces: 'Namespaces',
  newNamespace: 'New namespace',
  newApp: 'New app',
  name: 'Name',
  format: 'Format',
  create: 'Create',
  table: 'Table',
  text: 'Text',
  history: 'History',
  filter: 'Filter keys and values',
  changedOnly: 'Changed',
  addKey: 'Add key',
  key: 'Key',
  value: 'Value',
  lastChange: 'Last modified',
  isGone: 'deleted',
  remove: 'Delete {{path}}',
  revert: 'Revert {{path}}',
  edit: 'Edit {{path}}',
  releaseChanges_one: 'Release {{count, number}} change',
  releaseChanges_other: 'Release {{count, number}} changes',
  nothingToRelease: 'Nothing to release',
  notLive: 'Changes take effect when you release them.',
  draftSaved: 'Draft saved {{time}} by {{name}}.',
  editsWait:
    'Not saved yet: the cluster is unreachable. Keep this tab open, and your edits will be saved when it reconnects.',
  neverReleased: 'not released',
  emptyNamespace: 'This namespace is empty. Add a key, or paste a document in the Text tab.',
  noMatch: 'No keys or values match the filter.',
  conflictTitle: 'This draft conflicts with a newer release.',
  conflictText: 'The release also changed {{paths}}. Choose the values to keep on the Table or Text tab.',
  discard: 'Discard draft',
  discardTitle: 'Discard the draft of {{name}}?',
  discardText: 'All editors share this draft. You cannot restore its changes.',
  // Release
  releaseTitle_one: 'Release {{count, number}} change',
  releaseTitle_other: 'Release {{count, number}} changes',
  releaseTo: 'The selected namespaces are released to {{env}} atomically.',
  whatChanges: 'Changes',
  whoIsAffected: 'Affected instances',
  instanceCount_one: '{{count, number}} instance',
  instanceCount_other: '{{count, number}} instances',
  comment: 'Release comment (optional)',
  readersNotKnown: 'Could not load the instances:',
  readersUnknown: 'Unknown',
  releaseToUncounted: 'Release to all instances',
  releaseToInstances_one: 'Release to {{count, number}} instance',
  releaseToInstances_other: 'Release to {{count, number}} instances',
  nothingDrafted: '{{app}} has no unreleased changes in {{env}}.',
  tickSomething: 'Select at least one namespace.',
  // Live
  releasedTitle: 'Release {{number}} of {{name}}',
  applied: 'applied',
  pending: 'pending',
  refused: 'rejected',
  missing: 'not released',
  waitingForInstances:
    'No running instances use this namespace. Instances apply this release when they start.',
  rollBack: 'Roll back',
  runs: 'Runs',
  state: 'Status',
  instance: 'Instance',
  keepsLast: 'The instance keeps its last valid configuration.',
  // History
  inForce: 'current',
  compareWith: 'Compare with',
  releaseBefore: 'previous release',
  findChange: 'Filter by changed key',
  bringBack: 'Roll back to this release',
  noHistory: 'No releases yet.',
  // Instances
  instancesTitle: 'Instances',
  noInstancesYet: 'No instances yet. An instance appears here when it loads its configuration with the SDK.',
  address: 'Address',
  labels: 'Labels',
  all: 'All',
  // First run
  firstTitle: 'Release your first value',
  firstText: 'Create an app with one configuration value. You can add more later.',
  app: 'App',
  env: 'Environment',
  namespace: 'Namespace',
  firstCreate: 'Release this value',
  waitTitle: 'Connect your service',
  waitText: 'Released {{value}} to {{app}} / {{namespace}} in {{env}}.',
  stepInstall: 'Install the SDK in your NestJS project, and commit vendor/',
  stepCreate: 'Create {{file}}',
  stepImport: 'Import the module in {{file}}, and start your service',
  stepImportUrl: 'Import it in {{file}}; start with CONCLAVE_URL',
  firstRejected: '{{instance}} rejected the release',
  waiting: 'Waiting for {{app}} to connect…',
  waitingText: 'Complete the steps below. This status updates automatically.',
  running: '{{instance}} applied the release',
  runningText: 'Release a new value, and your service receives it without a restart.',
  openConfig: 'Open configuration',
  ...accessEn,
  ...bringingEn,
  ...changesEn,
  ...compareEn,
  ...declaredEn,
  ...outcomesEn,
  ...verdictsEn,
  ...evidenceEn,
  ...preflightEn,
  ...clusterEn,
  ...findingEn,
  ...lifecycleEn,
  ...rolloutsEn,
  ...requestsEn,
  ...approvalsEn,
  ...auditActionsEn,
  ...secretsEn,
  ...trialEn,
  ...restoreEn,
  ...sharingEn,
  ...coordinationEn,
  ...scheduledJobsEn,
  ...homeEn,
  ...appRestoreEn,
  ...importEn,
  ...jobsEn,
  ...loginEn,
  ...signInEn,
  ...usersEn,
  ...webhooksEn,
} as const;

export type TextKey = keyof typeof en;
export type Texts = Readonly<Record<TextKey, string>>;
