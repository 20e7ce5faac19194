import { type VariableOptions } from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { InvalidArgumentError } from '../base/errors.js';
import { sdkVersion } from '../base/sdk-version.js';
import { type StartupDocument } from '../base/shared-report.js';
import { shownName } from '../config/model/config-options.js';
import { type DocumentView } from '../config/model/document-view.js';
import { type Loading, type Preloaded, type PreloadReader } from '../config/model/preloaded.js';
import { startupDocuments } from '../config/receiving/startup-release.js';
import { type Rejections } from './rejections.js';
import { type Documents, type Variables } from './variables.js';

export interface InstanceContext {
  /** The value of CONCLAVE_SCHEMA. */
  readonly schema: string | undefined;
  /** A function, so that printing the instance shows no key. */
  readonly appKey: () => string | undefined;
  readonly rejections: Rejections;
  readonly loading?: Loading | undefined;
  readonly quietMs?: number;
  /** Called when the application has closed the last client of an instance. */
  readonly abandoned: () => void;
  /** Closes the preload's own client. */
  readonly close: () => void;
}

/** Connects the variables to the clients of this process. */
export class PreloadedInstance implements Preloaded {
  readonly version = sdkVersion;
  readonly app: string;
  readonly env: string;
  readonly endpoints: readonly string[];
  readonly namespaces: readonly string[];
  readonly permitted: VariableOptions;
  readonly signature: string;
  readonly hasSchema: boolean;
  readonly schemaId: string | undefined;
  readonly loading: Loading | undefined;
  readonly quietMs: number;
  isTool = false;
  hasWarnedOfAuth = false;
  reader?: PreloadReader;

  constructor(
    private readonly variables: Variables,
    private readonly context: InstanceContext,
  ) {
    const { plan } = variables;
    ({ app: this.app, env: this.env, endpoints: this.endpoints, namespaces: this.namespaces } = plan);
    this.loading = context.loading;
    this.quietMs = context.quietMs ?? 0;
    this.permitted = plan.variables;
    this.signature = JSON.stringify([plan.variables, plan.required, context.schema]);
    this.hasSchema = context.schema !== undefined;
    this.schemaId = context.schema && createHash('sha256').update(context.schema).digest('hex').slice(0, 8);
  }

  readonly validate = async (documents: Documents): Promise<readonly string[]> => {
    // Once the application runs, its classes decide. They may belong to a corrected build.
    const isRejected = (name: string): boolean => {
      const view = documents.get(shownName(this, name));
      // A fallback is the last chance of such a build to start.
      const isFallback = view?.freshness.kind === 'cached';
      return this.startupView(name) === undefined && !isFallback && this.context.rejections.has(name, view);
    };
    const rejected = this.namespaces.find(isRejected);
    return rejected === undefined
      ? this.variables.validate(documents)
      : [`the application rejected this release of ${rejected} in an earlier run`];
  };

  noteRejection(name: string, view: DocumentView | undefined): void {
    this.context.rejections.note(name, view);
  }

  appKey(): string | undefined {
    return this.context.appKey();
  }

  startupView(name: string): DocumentView | undefined {
    return this.variables.startupView(name);
  }

  startupDocuments(name: string): readonly StartupDocument[] {
    return startupDocuments(this.startupView(name));
  }

  covers(name: string, path: string): boolean {
    return this.variables.covers(name, path);
  }

  permits(variable: string): boolean {
    return this.variables.naming.permits(variable);
  }

  variableOf(path: string): string {
    return this.variables.naming.nameOf(path);
  }

  isOverridden(variable: string): boolean {
    return this.variables.isOverridden(variable);
  }

  converted(variable: string, text: string): unknown {
    return this.variables.converted(variable, text);
  }

  defaults(): ReadonlyMap<string, unknown> | undefined {
    return this.variables.defaults;
  }

  overriddenPaths(name: string, view: DocumentView): readonly string[] {
    return this.variables.overriddenPaths(name, view);
  }

  onInstanceClosed(): void {
    if (!this.isTool) this.context.abandoned();
  }

  closeClient(): void {
    this.context.close();
  }

  /**
   * Only an SDK of 0.6.0 calls this. It cannot replace the preload's client, which would then cache releases that the
   * application rejects.
   */
  attach(): never {
    throw new InvalidArgumentError(
      'the application uses @conclave/client 0.6.0, which is too old for the preload of this process; upgrade every copy that "npm ls @conclave/client" lists, or load @conclave/client/register from the same installation as the application',
    );
  }
}
