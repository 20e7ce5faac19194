import { type ModulesContainer, NestApplicationContext } from '@nestjs/core';
import { isObservable, tap } from 'rxjs';
import { type WorkRecorder } from '../../base/request-source.js';
import { isServerError } from './server-error.js';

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
  readonly container: { getModules(): ModulesContainer };
  readonly microservicesModule?: {
    readonly listenersController?: { readonly contextCreator?: ContextCreator };
  };
}

const listeners = new WeakMap<ModulesContainer, (creator: ContextCreator) => void>();
let isWrapped = false;

/** Calls back from the constructor of each microservice, because it builds its handlers before any hook runs. */
export function onMicroservice(modules: ModulesContainer, listener: (creator: ContextCreator) => void): void {
  listeners.set(modules, listener);
  if (isWrapped) return;
  isWrapped = true;
  const { prototype } = NestApplicationContext;
  const original = Reflect.get(prototype, 'selectContextModule') as () => void;
  prototype.selectContextModule = function (this: Microservice): void {
    original.call(this);
    const creator = this.microservicesModule?.listenersController?.contextCreator;
    if (creator?.rpcProxy !== undefined) listeners.get(this.container.getModules())?.(creator);
  };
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
  const onSuccess = (): void => record('message', name, false);
  const onError = (error: unknown): void => {
    if (isServerError(error)) record('message', name, true);
  };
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
