type Method<T> = Extract<T, (...args: never[]) => unknown>;

/** Replaces a method with a function that gets the original first. */
export function wrap<Target extends object, Name extends keyof Target>(
  target: Target,
  name: Name,
  wrapper: (
    original: Target[Name],
    ...args: Parameters<Method<Target[Name]>>
  ) => ReturnType<Method<Target[Name]>>,
): void {
  const original = (target[name] as () => unknown).bind(target) as Target[Name];
  Reflect.set(target, name, (...args: Parameters<Method<Target[Name]>>) => wrapper(original, ...args));
}
