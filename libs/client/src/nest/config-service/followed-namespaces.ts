import { firstValueFrom } from 'rxjs';
import { type ConclaveClient } from '../../client.js';
import { peekSnapshots } from '../../config/config-internals.js';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { refsOf } from '../config/load-refs.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { readDocuments } from './live-layer.js';
import { type LiveValues } from './live-values.js';
import { missingNamespaceError } from './missing-namespace.js';

type Classes = readonly ConfigClassRef<object>[];

/** The key of namespaces that ConfigService reads in addition to those of the config classes. */
export const addedNamespaces = Symbol.for('@conclave/client/nest/added-namespaces');

interface FollowedOptions extends ConclaveModuleOptions {
  readonly [addedNamespaces]?: readonly string[];
}

/** Decides which namespaces of one connection ConfigService reads. */
export class FollowedNamespaces {
  constructor(
    private readonly values: LiveValues,
    private readonly client: ConclaveClient,
    private readonly options: FollowedOptions,
  ) {}

  /**
   * Follows the namespaces that the options or a loader name. They are shown only after the application's classes
   * have validated them. Those in `configService.namespaces` need a document that `start.mode` allows, as a class does.
   *
   * @throws ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError (rejects).
   */
  async start(classes: Classes): Promise<void> {
    const { values, client, options } = this;
    const live = values.variables.namespacesOf(client);
    if (options.configService === false) return this.requestOnly(live, classes);
    const named = [...(options.configService?.namespaces ?? options[addedNamespaces] ?? []), ...live];
    const loaded = values.loadedFor(client);
    const all = [...named, ...this.namespacesOf(classes), ...loaded];
    values.rank(client, all);
    if (named.length + loaded.length === 0) return;
    values.shareLoaded(client);
    for (const namespace of [...named, ...loaded]) values.request(client, namespace);
    await refsOf(client, classes);
    await this.follow(all, classes);
    // The namespaces of live variables may be missing, because the process has their values already.
    const missing = options.configService?.namespaces?.find((namespace) => values.lacks(client, namespace));
    if (missing !== undefined) throw await missingNamespaceError(client, missing, options);
  }

  /** Call this after the classes have their values. */
  async addClasses(classes: Classes): Promise<void> {
    if (this.options.configService !== false) await this.follow(this.namespacesOf(classes), classes);
  }

  /** Live variables follow releases even if ConfigService shows no other key of their namespaces. */
  private async requestOnly(namespaces: readonly string[], classes: Classes): Promise<void> {
    const { client } = this;
    if (namespaces.length === 0) return;
    // The client keeps reading them. A subscription would also keep the process running.
    for (const namespace of namespaces) readDocuments(client, namespace).unsubscribe();
    await refsOf(client, classes);
    await firstValueFrom(peekSnapshots(client.config), { defaultValue: undefined });
  }

  private namespacesOf(classes: Classes): readonly string[] {
    const { configService } = this.options;
    if (configService === false || configService?.namespaces !== undefined) return [];
    return classes.flatMap((configClass) => definitionOf(configClass).namespace ?? []);
  }

  private async follow(namespaces: readonly string[], classes: Classes): Promise<void> {
    const { values, client } = this;
    values.follow(client, this.options, namespaces, classes.map(definitionOf));
    if (namespaces.length > 0) await values.arrived(client);
  }
}
