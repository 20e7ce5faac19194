// Vitest turns each export into a getter of a dictionary, which V8 cannot inline. Code that calls across modules as
// often as the engine does then takes twice as long. This Vite plugin stores the values once a module has run.

/**
 * Runs inside of each module. An export that is still undefined belongs to an import cycle, and keeps its getter.
 *
 * @param {Record<string, unknown>} exports
 */
function storeValues(exports) {
  for (const [name, value] of Object.entries(exports))
    if (value !== undefined) Object.defineProperty(exports, name, { value, writable: true });
  // V8 converts a dictionary into a fast object when it enumerates it as a prototype.
  for (const _ in Object.create(exports)) break;
}

/** A module that can reassign an export needs its getters. */
const mutableVariable = /^(?:export (?:let|var) |(?:let|var) [^]*^export \{ *\w)/m;

/** @type {import('vite').Plugin} */
export const directExports = {
  name: 'direct-exports',
  enforce: 'post',
  transform: {
    filter: { id: { include: /\.ts$/, exclude: /\.spec\.ts$/ } },
    handler: (code) =>
      mutableVariable.test(code)
        ? undefined
        : { code: `${code}\n;(${storeValues.toString()})(__vite_ssr_exports__);`, map: null },
  },
};
