import {
  LazyModuleLoader,
  type ModulesContainer,
  NestApplication,
  NestApplicationContext,
} from '@nestjs/core';

/** The classes whose methods are wrapped. Each `call…Hook` method calls one hook of all modules. */
const owners = {
  startAllMicroservices: NestApplication,
  callInitHook: NestApplicationContext,
  callBootstrapHook: NestApplicationContext,
  load: LazyModuleLoader,
  close: NestApplicationContext,
  callDestroyHook: NestApplicationContext,
  callBeforeShutdownHook: NestApplicationContext,
  callShutdownHook: NestApplicationContext,
} as const;

/** Runs Nest's own method. */
export type Proceed = () => Promise<void>;

export interface NestCall {
  readonly target: object;
  readonly args: readonly unknown[];
}

/** What runs in place of Nest's methods for one application. */
export type NestSteps = Readonly<
  Record<keyof typeof owners, (proceed: Proceed, call: NestCall) => Promise<void>>
>;

/** The private members of those classes that identify the application. */
interface Owner {
  readonly container?: { getModules(): ModulesContainer };
  readonly modulesContainer?: ModulesContainer;
}

const stepsByApplication = new WeakMap<ModulesContainer, NestSteps>();
let isWrapped = false;

/**
 * Lets the SDK act before and after all hooks of one kind. A hook of its own cannot, because its position depends on
 * Nest's version and on the order of imports. Other applications of the process are not affected.
 */
export function wrapNestSteps(modules: ModulesContainer, steps: NestSteps): void {
  stepsByApplication.set(modules, steps);
  if (isWrapped) return;
  isWrapped = true;
  for (const method of Object.keys(owners)) wrap(method as keyof NestSteps);
}

function wrap(method: keyof NestSteps): void {
  const { prototype } = owners[method];
  const original = Reflect.get(prototype, method) as (...args: unknown[]) => Promise<unknown>;
  Reflect.set(prototype, method, function (this: Owner, ...args: unknown[]): Promise<unknown> {
    const modules = this.modulesContainer ?? this.container?.getModules();
    const steps = modules && stepsByApplication.get(modules);
    if (steps === undefined) return original.apply(this, args);
    let result: unknown;
    const proceed: Proceed = async () => {
      result = await original.apply(this, args);
    };
    return steps[method](proceed, { target: this, args }).then(() => result);
  });
}
