import { type ModulesContainer, NestApplicationContext } from '@nestjs/core';
import { isObservable, tap } from 'rxjs';
import { checkPrivateParts } from '../../base/private-parts.js';
import { type WorkRecorder } from '../../base/request-source.js';
import { modulesOf } from '../module/nest-steps.js';
import { resultOfError } from './server-error.js';

/** A handler with its guards, pipes and interceptors, and without its exception filters. */
type Handler = (...args: unknown[]) => Promise<unknown>;

/** The private part of a microservice that builds its handlers. Its proxy adds the exception filters. */
interface ContextCreator {
  create: (
    controller: object,
    callback: unknown,
    module: string,
    method: string,
    ...rest: unknown[]
  ) => unknown;
  readonly rpcProxy: { create: (handler: Handler, ...rest: unknown[]) => unknown };
}

interface Microservice {
  readonly microservicesModule?: {
    readonly listenersController?: { readonly contextCreator?: ContextCreator };
  };
}

const creatorPath = 'microservicesModule.listenersController.contextCreator.rpcProxy';

const listeners = new WeakMap<ModulesContainer, (creator: ContextCreator) => void>();
const announced = new WeakSet<object>();
let isWrapped = false;

/** Calls back from the constructor of each microservice, because it builds its handlers before any hook runs. */
export function onMicroservice(modules: ModulesContainer, listener: (creator: ContextCreator) => void): void {
  listeners.set(modules, listener);
  const { prototype } = NestApplicationContext;
  const original = Reflect.get(prototype, 'selectContextModule') as (() => void) | undefined;
  if (isWrapped || original === undefined) return;
  isWrapped = true;
  prototype.selectContextModule = function (this: Microservice): void {
    original.call(this);
    const creator = contextCreatorOf(this);
    const own = modulesOf(this);
    const listening = own && listeners.get(own);
    if (creator === undefined || listening === undefined) return;
    announced.add(this);
    listening(creator);
  };
}

/** Warns if {@link onMicroservice} has missed a microservice. */
export function checkMicroservice(microservice: object): void {
  if (announced.has(microservice)) return;
  const consequence = 'message handlers are not counted';
  if (contextCreatorOf(microservice) === undefined)
    checkPrivateParts('@nestjs/microservices', [creatorPath], consequence);
  else checkPrivateParts('@nestjs/core', ['selectContextModule'], consequence);
}

function contextCreatorOf({ microservicesModule }: Microservice): ContextCreator | undefined {
  const creator = microservicesModule?.listenersController?.contextCreator;
  return creator?.create !== undefined && creator.rpcProxy?.create !== undefined ? creator : undefined;
}

/** Counts the calls of message and event handlers, on any transport. */
export function countMessages(creator: ContextCreator, record: WorkRecorder['record']): void {
  const { create, rpcProxy } = creator;
  const { create: addFilters } = rpcProxy;
  // The creator calls its proxy synchronously, but does not pass the name on.
  let name = '';
  creator.create = (controller, callback, module, method, ...rest): unknown => {
    name = `${controller.constructor.name}.${method}`;
    return create.call(creator, controller, callback, module, method, ...rest);
  };
  rpcProxy.create = (handler, ...rest): unknown =>
    addFilters.call(rpcProxy, counted(handler, name, record), ...rest);
}

function counted(handler: Handler, name: string, record: WorkRecorder['record']): Handler {
  const onSuccess = (): void => record('message', name, 'succeeded');
  const onError = (error: unknown): void => record('message', name, resultOfError(error));
  return async (...args) => {
    try {
      const result = await handler(...args);
      if (isObservable(result)) return result.pipe(tap({ complete: onSuccess, error: onError }));
      onSuccess();
      return result;
    } catch (error) {
      onError(error);
      throw error;
    }
  };
}
