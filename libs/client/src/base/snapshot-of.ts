export const unobserved = Symbol('the value without observed reads');

/** The value of a ref, for parts of the SDK that follow its changes. Their reads do not count as the application's. */
export function snapshotOf<C>(ref: { readonly value: C }): C {
  return (ref as { readonly [unobserved]?: C })[unobserved] ?? ref.value;
}
