import { type DynamicModule } from '@nestjs/common';

export type Namespace = 'orders' | 'reports';

export interface Settings {
  readonly value: { readonly mode: string };
}

export interface Pool {
  isOpen: boolean;
}

export interface PoolResource {
  use(operation: (pool: Pool) => Promise<void>): Promise<void>;
}

/** Everything that differs between the application with Conclave and the one without it. */
export interface Integration {
  rootImports(): DynamicModule[];
  neighborImports(): DynamicModule[];
  settingsModule(namespace: Namespace): DynamicModule;
  poolModule(): DynamicModule;
  InjectSettings(namespace: Namespace): ParameterDecorator;
  InjectPool(): ParameterDecorator;
  OnChange(namespace: Namespace): MethodDecorator;
  /** The method's first argument names the lock. */
  Locked(): MethodDecorator;
  LockedByBusyLock(): MethodDecorator;
  /** For a handler with the parameters `job` and {@link HeldLock}. */
  LockedJob(): MethodDecorator;
  HeldLock(): ParameterDecorator;
  CronOnce(expression: string): MethodDecorator;
  LeaderCron(expression: string): MethodDecorator;
  LeaderOnly(): MethodDecorator;
  OnElected(): MethodDecorator;
  OnDeposed(): MethodDecorator;
  /** Resolves when the application leads. */
  elected(): Promise<void>;
  verifyHeldLock(lock: unknown): void;
  /** Checks in the store that the caller holds its lock, through the client of this app. */
  verifyLock(app?: string): Promise<void>;
  verifyEndOfBusyWait(call: Promise<void>): Promise<void>;
}
