import { serverVersion } from '../engine/requests/version.js';
import { MetricRegistry } from '../metrics/registry.js';
import { type Environment } from '../options/environment.js';
import { type ParsedOptions, type ServerOptions } from '../options/server-options.js';
import { optimizeEarly } from './early-optimization.js';
import { boundHeapGrowth } from './heap-growth.js';
import { openLogger, type OpenLogger } from './open-logger.js';
import { ProcessLifecycle } from './process-lifecycle.js';
import { productVersion } from './product-version.js';
import { startServer } from './server.js';
import { ServiceManager } from './service-manager.js';
import { type StorageThreads } from './storage-threads.js';

/** The exit code when the member could not start. */
const exitFailed = 1;

/** Makes this process a member: opens its log, starts the server, and ends the process with it. */
export async function runMember(
  { options, notices }: ParsedOptions,
  env: Environment,
  threads: StorageThreads,
): Promise<void> {
  const registry = new MetricRegistry();
  // Threads start more slowly after a flag of V8 has changed, so they come first. Recovery needs the bound:
  // without it the segments that were read stay in memory.
  boundHeapGrowth(() => ({
    puts: registry.total('etcd_mvcc_put_total'),
    bytes: registry.total('etcd_mvcc_total_put_size_in_bytes'),
  }));
  const opened = openLoggerOrExit(options, registry);
  if (opened === undefined) return threads.close();
  const { logger, sink } = opened;
  const manager = new ServiceManager(env['NOTIFY_SOCKET'], logger);
  const lifecycle = new ProcessLifecycle(logger, sink, manager);
  for (const { level, text } of notices) logger[level](text);
  logger.info('starting a member', {
    version: productVersion,
    'etcd-version': serverVersion,
    node: process.version,
    name: options.name,
    'data-dir': options.dataDir,
  });
  try {
    const server = await startServer(options, { logger, registry, threads });
    lifecycle.watch(server);
    // Not earlier, because code that only opens the store is not worth optimizing.
    optimizeEarly(registry.total('conclave_leases_active'));
    void server.ready.then(() => manager.ready()).catch(() => undefined);
  } catch (error) {
    lifecycle.fail('the member cannot start', error);
  }
}

function openLoggerOrExit(options: ServerOptions, registry: MetricRegistry): OpenLogger | undefined {
  try {
    return openLogger(options, registry);
  } catch (error) {
    if (!(error instanceof Error) || !('code' in error)) throw error;
    process.stderr.write(
      `--log-outputs: ${error.message}. Use files in existing, writable directories, or omit the ` +
        'flag to log to stderr.\n',
    );
    process.exitCode = exitFailed;
    return undefined;
  }
}
