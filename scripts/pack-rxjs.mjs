// The entry point of RxJS loads over 200 files, which is the largest part of the preload's start. The SDK needs fewer than half of them.
import { readFileSync } from 'node:fs';

/** The module of each export, as a subpath that the package exports. */
function modulesByName() {
  const index = readFileSync('node_modules/rxjs/dist/esm/index.js', 'utf8');
  const lines = [...index.matchAll(/^export \{ (.+) \} from '\.\/(.+)';$/gm)];
  return new Map(lines.flatMap(([, names, path]) => names.split(', ').map((name) => [name, `rxjs/${path}`])));
}

/**
 * A plugin for ES modules that imports each name from its own module of the application's RxJS. The classes are the same
 * as through the entry point.
 */
export function separateRxjsImports() {
  const modules = modulesByName();
  /** @param {string} binding such as `map` or `map as map$1` */
  const importOf = (binding) => {
    const module = modules.get(binding.split(' ')[0]);
    if (module === undefined) throw new Error(`cannot find the module of RxJS that exports ${binding}`);
    return `import { ${binding} } from "${module}";`;
  };
  return {
    name: 'separate-rxjs-imports',
    /** @param {string} code */
    renderChunk: (code) => ({
      code: code.replace(/^import \{ (.+) \} from "rxjs";$/gm, (_, /** @type {string} */ bindings) =>
        bindings.split(', ').map(importOf).join(' '),
      ),
      // Lines stay where they were.
      map: null,
    }),
  };
}
