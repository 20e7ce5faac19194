import { Module } from 'node:module';
import { types } from 'node:util';
import { missingMembers, nodeJs, requirePrivateParts } from '../../base/private-parts.js';
import { filesIn } from '../../process/application-files.js';

const copies = new Map<string, unknown>();

/**
 * The copy of a package that `import` gives the application. Node's `require` returns the same one, but a require hook
 * such as that of tsx compiles an ES module into a second copy, whose classes are other injection tokens.
 *
 * @param required the result of `require(name)`.
 */
export function importedCopy(name: string, required: unknown): unknown {
  if (types.isModuleNamespaceObject(required)) return required;
  if (!copies.has(name)) copies.set(name, withoutRequireHooks(name) ?? required);
  return copies.get(name);
}

/** Undefined for CommonJS, which has only one copy. Decorators are synchronous, so `import()` would come too late. */
function withoutRequireHooks(name: string): unknown {
  const path = Module.createRequire(import.meta.url).resolve(name);
  const source = filesIn('.')(path) ?? '';
  if (!/^export\s/m.test(source)) return undefined;
  const module = new Module(path);
  requirePrivateParts(nodeJs, missingMembers(module, '_compile'), `${name} would be loaded twice`);
  // Require hooks end in this method too. With this format, Node takes the module from the cache of `import`.
  const compile = Reflect.get(module, '_compile') as (source: string, path: string, format: 'module') => void;
  compile.call(module, source, path, 'module');
  return module.exports;
}
