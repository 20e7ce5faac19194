/** The metadata keys that a decorator of another package sets on a method. They are not exported, so it decorates an empty method. */
export function metadataKeysOf(decorator: MethodDecorator): readonly unknown[] {
  const method = (): void => undefined;
  decorator({ method }, 'method', { value: method });
  return Reflect.getMetadataKeys(method);
}
