// Lets specs import the compiled modules of apps and libraries instead of their sources. Node.js loads them directly,
// so Vitest neither transforms them nor passes each use of an import through a getter.

/** @import { Plugin } from 'vitest/config' */

/** Matches the sources of apps and libraries, except specs, the console and samples in hidden folders. */
const source = /^(\/(?:apps|libs)\/(?!console\/)[^/]+)\/src\/(?!\.|.*\/\.)(.*)(?<!\.spec)\.ts$/;

/** Matches the paths that `compiledModuleOf` returns. */
export const compiledModule = /\/(?:apps|libs)\/[^/]+\/dist\/.*\.js$/;

/**
 * @param {string} path
 * @param {string} root the checkout
 * @returns {string} the compiled form of a source of an app or a library, and any other path unchanged
 */
export function compiledModuleOf(path, root) {
  return path.startsWith(root) ? root + path.slice(root.length).replace(source, '$1/dist/$2.js') : path;
}

/** @type {Plugin} */
export const compiledModules = {
  name: 'compiled-modules',
  enforce: 'pre',
  async resolveId(id, importer, options) {
    const resolved = await this.resolve(id, importer, { ...options, skipSelf: true });
    return resolved && { ...resolved, id: compiledModuleOf(resolved.id, this.environment.config.root) };
  },
};
