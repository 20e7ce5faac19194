import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

/**
 * Built tests import apps and libraries by the paths of their sources. This resolves those paths to the built files.
 *
 * @param mutant The folder of an engine that replaces the server's `dist`.
 */
export function resolveSourcesToBuild(mutant?: string): void {
  registerHooks({
    resolve(specifier, context, next) {
      const source = /\/((?:apps|libs)\/[\w-]+)\/src\/(.+)$/.exec(specifier);
      const root = /^(.*)\/test\/dist\//.exec(context.parentURL ?? '')?.[1];
      if (source === null || root === undefined) return next(specifier, context);
      const [, project, file] = source;
      const isMutated = project === 'apps/server' && mutant !== undefined;
      const built = isMutated ? pathToFileURL(mutant).href : `${root}/${project}/dist`;
      return next(`${built}/${file}`, context);
    },
  });
}
