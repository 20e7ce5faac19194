/**
 * Makes a provider's factory run once for each application, which its first argument identifies. Nest 10 creates the
 * providers of a module again when a lazy module imports it.
 */
export function oncePerApplication<K extends object, A extends readonly unknown[], T>(
  factory: (application: K, ...dependencies: A) => T,
): (application: K, ...dependencies: A) => T {
  const results = new WeakMap<K, T>();
  return (application, ...dependencies) => {
    if (results.has(application)) return results.get(application)!;
    const result = factory(application, ...dependencies);
    results.set(application, result);
    // The application can load a lazy module again after an error.
    if (result instanceof Promise) result.catch(() => results.delete(application));
    return result;
  };
}
