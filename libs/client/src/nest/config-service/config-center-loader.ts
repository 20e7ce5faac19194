import { type ConfigTree, mergeNamespaces } from '@conclave/config-model';
import { firstValueFrom, Subscription } from 'rxjs';
import { ConfigUnavailableError } from '../../base/errors.js';
import { createClient } from '../../client.js';
import { type DocumentView } from '../../config/document-view.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { clientOptionsOf } from '../module/started-client.js';

export interface ConfigCenterLoaderOptions extends Omit<ConclaveModuleOptions, 'isGlobal' | 'configService'> {
  /**
   * Namespaces of the app, or `app/namespace` for public ones. If several have the same path, the first one
   * takes precedence; objects are merged member by member.
   */
  readonly namespaces: readonly string[];
}

/**
 * Loads values of the config center for `ConfigModule.forRoot({ load: [configCenterLoader({ … })] })`. They
 * serve code that reads configuration before the application runs, such as constructors and factories. These
 * values never change; `ConclaveModule` provides the live ones.
 *
 * @throws ConfigUnavailableError, InvalidArgumentError (the returned function rejects, and the start fails).
 */
export function configCenterLoader(
  options: ConfigCenterLoaderOptions,
): () => Promise<Record<string, unknown>> {
  const { namespaces, ...connection } = options;
  return async () => {
    // This client must not report, because the application's own client does.
    const all: ConclaveModuleOptions = { ...connection, report: false };
    const client = (options.clientFactory ?? ((given) => createClient(clientOptionsOf(given))))(all);
    const asking = new Subscription();
    try {
      for (const namespace of namespaces) asking.add(client.config.document$(namespace).subscribe());
      const views = await firstValueFrom(client.config.snapshot$());
      const statuses = await firstValueFrom(client.config.status$);
      const documents = namespaces.map((namespace) => {
        const view = views.get(namespace);
        if (view !== undefined) return view;
        const why =
          statuses.get(namespace)?.error ?? 'the store was not reached, and the cache does not have it';
        throw new ConfigUnavailableError(`the configuration '${namespace}' cannot be loaded: ${why}`);
      });
      const tree = mergeNamespaces(documents.map(treeOf));
      // ConfigModule copies only enumerable members. The objects that flat names stand for are not enumerable
      // in the tree, so they are copied here.
      return Object.fromEntries(Object.getOwnPropertyNames(tree).map((name) => [name, tree[name]]));
    } finally {
      asking.unsubscribe();
      await client.close();
    }
  };
}

function treeOf(view: DocumentView): ConfigTree {
  return view.format === 'text' ? {} : view.tree;
}
