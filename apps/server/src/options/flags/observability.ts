import { choice, duration, text, textList, toggle, urlList, wholeNumber } from '../flag.js';

const dayMs = 86_400_000;
const slowRequests = 'slow requests are reported in metrics, not in the log';
const compactionPace = 'compaction batches are limited by time, not by count';

/** Logs and metrics. */
export const observabilityFlags = {
  logLevel: choice(
    'log-level',
    'info',
    ['debug', 'info', 'warn', 'error', 'panic', 'dpanic', 'fatal'],
    'Minimum severity of logged messages.',
  ),
  logFormat: choice(
    'log-format',
    'auto',
    ['auto', 'json', 'console'],
    'Log format. With auto, logs are human-readable on a terminal and JSON otherwise.',
  ),
  logOutputs: textList(
    'log-outputs',
    'default',
    'Log destinations: stderr, stdout or file paths. The value default means stderr.',
    { aliases: ['log-output'] },
  ),
  metrics: choice(
    'metrics',
    'basic',
    ['basic', 'extensive'],
    'Level of detail for metrics. The value extensive adds a latency histogram for each gRPC method.',
  ),
  listenMetricsUrls: urlList(
    'listen-metrics-urls',
    '',
    'Additional URLs that serve only /metrics and the health endpoints.',
  ),
  warningApplyDuration: duration(
    'warning-apply-duration',
    '100ms',
    { min: 0, max: dayMs },
    'Apply latency above which a request is logged.',
    { aliases: ['experimental-warning-apply-duration'], withoutEffect: slowRequests },
  ),
  warningUnaryRequestDuration: duration(
    'warning-unary-request-duration',
    '300ms',
    { min: 0, max: dayMs },
    'Latency above which a unary request is logged.',
    { aliases: ['experimental-warning-unary-request-duration'], withoutEffect: slowRequests },
  ),
} as const;

/** Options that tune single mechanisms. */
export const tuningFlags = {
  compactionBatchLimit: wholeNumber(
    'compaction-batch-limit',
    1_000,
    { min: 1, max: 1_000_000, unit: 'revisions' },
    'Maximum number of revisions deleted per compaction batch.',
    { aliases: ['experimental-compaction-batch-limit'], withoutEffect: compactionPace },
  ),
  compactionSleepInterval: duration(
    'compaction-sleep-interval',
    '10ms',
    { min: 0, max: 60_000 },
    'Pause between compaction batches.',
    { aliases: ['experimental-compaction-sleep-interval'], withoutEffect: compactionPace },
  ),
  dataScanInterval: duration(
    'data-scan-interval',
    '6h',
    { min: 0, max: 7 * dayMs },
    'Pause between scans of the stored data for damage. A scan also runs after each start. 0 disables scans and the row checks of snapshots.',
  ),
  watchProgressNotifyInterval: duration(
    'watch-progress-notify-interval',
    '10m',
    { min: 100, max: dayMs },
    'Interval between progress notifications for idle watchers that request them.',
    { aliases: ['experimental-watch-progress-notify-interval'] },
  ),
  unsafeNoFsync: toggle('unsafe-no-fsync', false, 'Disable fsync.', {
    withoutEffect: 'writes are always synced to disk before they are acknowledged',
  }),
  configFile: text(
    'config-file',
    '',
    'Path to a YAML or JSON configuration file whose keys are flag names. A flag or variable that differs from the file is an error, ' +
      'except the flags --recover-member, --force-new-cluster, --bump-revision and --restore-grace.',
  ),
} as const;
