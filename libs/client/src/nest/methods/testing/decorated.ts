import { type Type } from '@nestjs/common';

/** A class whose method `work` calls the function. The decorators are listed from top to bottom. */
export function decorated<T>(
  body: (...args: unknown[]) => T | Promise<T>,
  ...decorators: readonly unknown[]
): Type<{ work(...args: unknown[]): Promise<T> }> {
  class Worker {
    async work(...args: unknown[]): Promise<T> {
      return body(...args);
    }
  }
  const { prototype } = Worker;
  const descriptor = Object.getOwnPropertyDescriptor(prototype, 'work');
  Object.defineProperty(
    prototype,
    'work',
    Reflect.decorate(decorators as MethodDecorator[], prototype, 'work', descriptor),
  );
  return Worker;
}
