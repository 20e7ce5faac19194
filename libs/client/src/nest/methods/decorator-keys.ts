/** The metadata keys that a decorator of another package sets on a method. Packages do not export them, so this is a trial. */
export function metadataKeysOf(decorator: MethodDecorator): readonly unknown[] {
  const method = (): void => undefined;
  decorator({ method }, 'method', { value: method });
  return Reflect.getMetadataKeys(method);
}
