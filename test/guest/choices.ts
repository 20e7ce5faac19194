export type Hook =
  | 'onModuleInit'
  | 'onApplicationBootstrap'
  | 'onModuleDestroy'
  | 'beforeApplicationShutdown'
  | 'onApplicationShutdown';

export interface Ending {
  /** Absent if the start fails. */
  readonly stop?: 'SIGTERM' | 'close';
  readonly failingHook?: Hook;
  /** The hook's error becomes an unhandled rejection. */
  readonly isUncaught?: boolean;
  /** A shutdown hook awaits a call whose lock another process holds. */
  readonly hasBusyLock?: boolean;
}

export const endings = {
  SIGTERM: { stop: 'SIGTERM' },
  'close()': { stop: 'close' },
  'SIGTERM with a busy lock': { stop: 'SIGTERM', hasBusyLock: true },
  'init error': { failingHook: 'onModuleInit' },
  'bootstrap error': { failingHook: 'onApplicationBootstrap' },
  'uncaught bootstrap error': { failingHook: 'onApplicationBootstrap', isUncaught: true },
  'SIGTERM with a destroy error': { stop: 'SIGTERM', failingHook: 'onModuleDestroy' },
  'SIGTERM with a before-shutdown error': { stop: 'SIGTERM', failingHook: 'beforeApplicationShutdown' },
  'SIGTERM with a shutdown error': { stop: 'SIGTERM', failingHook: 'onApplicationShutdown' },
  'close() with a destroy error': { stop: 'close', failingHook: 'onModuleDestroy' },
  'close() with a before-shutdown error': { stop: 'close', failingHook: 'beforeApplicationShutdown' },
  'close() with a shutdown error': { stop: 'close', failingHook: 'onApplicationShutdown' },
} satisfies Record<string, Ending>;

/** The ways in which applications differ. */
export const choices = {
  ending: Object.keys(endings) as (keyof typeof endings)[],
  kind: ['http', 'hybrid', 'microservice', 'standalone'],
  nest: [10, 11, 12],
  format: ['commonjs', 'module'],
  /** The position of ConclaveModule in the root module's imports. */
  position: ['last', 'first'],
  registration: ['forRoot', 'forRootAsync'],
  globalModule: [true, false],
  lazyModule: [true, false],
  /** Only HTTP and hybrid applications have a platform. */
  platform: ['express', 'fastify'],
  queue: ['bullmq', 'bull', false],
  /** It instruments the process before the application is loaded. */
  monitoring: ['sentry', 'opentelemetry', false],
  /** nestjs-pino and nestjs-cls keep a context for each request. */
  requestContext: [true, false],
  preload: [true, false],
  /** Factory providers call locked methods, before any hook. */
  factoryCalls: [true, false],
  /** The controller is request-scoped, and the provider that factories call is transient. */
  scopedProviders: [true, false],
  /** A second application starts and stops in the same process. */
  neighbor: [true, false],
} as const;

/** One application: a value for each choice. */
export type Shape = { readonly [Name in keyof typeof choices]: (typeof choices)[Name][number] };

export function titleOf(shape: Shape): string {
  return (Object.keys(choices) as (keyof Shape)[])
    .map((name) => [name, shape[name]])
    .filter(([, value]) => value !== false)
    .map(([name, value]) => (value === true ? name : `${name}=${value}`))
    .join(', ');
}
