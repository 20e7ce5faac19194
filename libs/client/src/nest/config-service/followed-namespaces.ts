import { type ConclaveClient } from '../../client.js';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { refsOf } from '../config/load-refs.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { type LiveValues } from './live-values.js';
import { liveSource, type LiveSourceOption } from './live-variables.js';
import { missingNamespaceError } from './missing-namespace.js';

type Classes = readonly ConfigClassRef<object>[];

/** The key of namespaces that ConfigService reads in addition to those of the config classes. */
export const addedNamespaces = Symbol.for('@conclave/client/nest/added-namespaces');

interface FollowedOptions extends ConclaveModuleOptions, LiveSourceOption {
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
    if (options.configService === false) return;
    const named = [
      ...(options.configService?.namespaces ?? options[addedNamespaces] ?? []),
      ...(options[liveSource]?.namespaces ?? []),
    ];
    const loaded = values.loadedFor(client);
    if (named.length + loaded.length === 0) return;
    values.shareLoaded(client);
    for (const namespace of [...named, ...loaded]) values.request(client, namespace);
    await refsOf(client, classes);
    await this.follow([...named, ...this.namespacesOf(classes), ...loaded], classes);
    // The namespaces of live variables may be missing, because the process has their values already.
    const missing = options.configService?.namespaces?.find((namespace) => values.lacks(client, namespace));
    if (missing !== undefined) throw await missingNamespaceError(client, missing, options);
  }

  /** Call this after the classes have their values. */
  async addClasses(classes: Classes): Promise<void> {
    if (this.options.configService !== false) await this.follow(this.namespacesOf(classes), classes);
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
