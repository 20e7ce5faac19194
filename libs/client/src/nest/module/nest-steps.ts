import {
  LazyModuleLoader,
  type ModuleRef,
  type ModulesContainer,
  NestApplication,
  NestApplicationContext,
} from '@nestjs/core';
import { missingMembers, requirePrivateParts } from '../../base/private-parts.js';

/** The classes whose methods are wrapped. Each `call…Hook` method calls one hook of all modules. */
const owners = {
  startAllMicroservices: NestApplication,
  callInitHook: NestApplicationContext,
  callBootstrapHook: NestApplicationContext,
  close: NestApplicationContext,
  callDestroyHook: NestApplicationContext,
  callBeforeShutdownHook: NestApplicationContext,
  callShutdownHook: NestApplicationContext,
} as const;

export type NestMethod = keyof typeof owners;

/** Runs Nest's own method. */
export type Proceed = () => Promise<void>;

export interface NestCall {
  readonly target: object;
  readonly args: readonly unknown[];
}

/** What runs in place of Nest's methods for one application. */
export type NestSteps = Readonly<Record<NestMethod, (proceed: Proceed, call: NestCall) => Promise<void>>>;

/** The private member of those classes that identifies the application. */
interface Owner {
  readonly container?: { getModules?(): ModulesContainer };
}

export const notStarted = 'jobs, elections and the release of locks would not work';

const stepsByApplication = new WeakMap<ModulesContainer, NestSteps>();
let isWrapped = false;

/** @throws InvalidArgumentError if Nest lacks one of the methods. */
export function requireNestSteps(): void {
  const missing = Object.entries(owners).flatMap(([method, { prototype }]) =>
    missingMembers(prototype, method),
  );
  requirePrivateParts('@nestjs/core', missing, notStarted);
}

/** The modules of an application or microservice. */
export function modulesOf(context: object): ModulesContainer | undefined {
  return (context as Owner).container?.getModules?.();
}

/** Runs a step in place of `load` of one application's loader. A test's replacement is left alone. */
export function wrapLazyLoads(
  loader: LazyModuleLoader,
  step: (proceed: () => Promise<ModuleRef>) => Promise<ModuleRef>,
): void {
  if (!(loader instanceof LazyModuleLoader)) return;
  // Another copy of the SDK can have wrapped it.
  const inner = Object.hasOwn(loader, 'load')
    ? { load: loader.load.bind(loader) }
    : LazyModuleLoader.prototype;
  loader.load = (...args) => step(() => inner.load.apply(loader, args));
}

/**
 * Lets the SDK act before and after all hooks of one kind. A hook of its own cannot, because its position depends on
 * Nest's version and on the order of imports. Other applications of the process are not affected.
 */
export function wrapNestSteps(modules: ModulesContainer, steps: NestSteps): void {
  stepsByApplication.set(modules, steps);
  if (isWrapped) return;
  isWrapped = true;
  for (const method of Object.keys(owners)) wrap(method as NestMethod);
}

function wrap(method: NestMethod): void {
  const { prototype } = owners[method];
  const original = Reflect.get(prototype, method) as (...args: unknown[]) => Promise<unknown>;
  Reflect.set(prototype, method, function (this: Owner, ...args: unknown[]): Promise<unknown> {
    const modules = modulesOf(this);
    const steps = modules && stepsByApplication.get(modules);
    if (steps === undefined) return original.apply(this, args);
    return around(
      (proceed) => steps[method](proceed, { target: this, args }),
      () => original.apply(this, args),
    );
  });
}

function around<T>(step: (proceed: Proceed) => Promise<void>, original: () => Promise<T>): Promise<T> {
  let result: T;
  const proceed: Proceed = async () => {
    result = await original();
  };
  return step(proceed).then(() => result);
}
