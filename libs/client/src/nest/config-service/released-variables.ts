import { plainPath } from '@conclave/config-model';
import { type ConclaveClient } from '../../client.js';
import { type ConfigClassDefinition } from '../../config/model/config-class.js';
import { namespaceName } from '../../config/model/config-options.js';
import { type DocumentView } from '../../config/model/document-view.js';
import { type LiveSource } from '../../config/model/variable-source.js';
import { isTouched } from '../../config/serving/environment-layer.js';
import { type StartupRead } from '../../config/serving/startup-values.js';
import { variableText } from '../../process/process-plan.js';
import { type VariableReaders } from './variable-readers.js';

type FindView = (name: string) => DocumentView | undefined;

interface ReleasedVariable {
  /** As `app/namespace`. */
  readonly namespace: string;
  readonly path: string;
  readonly text: string;
}

/** Finds the live variables of one connection in its documents. */
export class ReleasedVariables {
  /** ConfigService can be read on every request, so each document is converted once. */
  private readonly known = new WeakMap<DocumentView, ReadonlyMap<string, ReleasedVariable>>();
  private readonly current: FindView = (name) => this.client.config.current(name);

  constructor(
    readonly client: ConclaveClient,
    readonly source: LiveSource,
  ) {}

  get hasArrived(): boolean {
    return this.source.namespaces.every((name) => this.current(name)?.exists === true);
  }

  find(variable: string, viewOf: FindView = this.current): ReleasedVariable | undefined {
    for (const name of this.source.namespaces) {
      const view = viewOf(name);
      const found = view && this.variablesIn(name, view).get(variable);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** The variables of a view that the application has read during startup. */
  startupReads(name: string, view: DocumentView, readers: VariableReaders): readonly StartupRead[] {
    return this.source.names.flatMap((variable) => {
      const reads = readers.of(variable);
      if (reads.length === 0) return [];
      const found = this.find(variable, (each) => (each === name ? view : this.current(each)));
      const { namespace = this.source.namespaces[0], path = variable } = found ?? this.find(variable) ?? {};
      if (namespace !== name) return [];
      const outdated = reads.filter((read) => !read.matches(found?.text));
      return {
        path: plainPath(path),
        origin: view.origins.get(path)?.namespace,
        outdatedIn: [...new Set(outdated.map(({ reader }) => reader))],
      };
    });
  }

  /** A key that is no declared property is derived, and may come from any. */
  ofClass(
    { namespace, properties }: ConfigClassDefinition<object>,
    keys?: readonly string[],
  ): readonly string[] {
    const { identity } = this.client.config;
    if (!identity || !namespace || !this.source.namespaces.includes(namespaceName(identity, namespace)))
      return [];
    const isDeclared = keys?.every((key) => properties === undefined || key in properties) === true;
    const paths = (isDeclared ? keys : properties && Object.keys(properties))?.map(
      (key) => properties?.[key]?.path ?? key,
    );
    if (paths === undefined) return this.source.names;
    return this.source.names.filter(
      (name) =>
        paths.some((path) => this.source.variableOf(path) === name) ||
        isTouched(paths.map(plainPath), this.find(name)?.path ?? name),
    );
  }

  private variablesIn(namespace: string, view: DocumentView): ReadonlyMap<string, ReleasedVariable> {
    const variables =
      this.known.get(view) ??
      new Map(
        [...view.values].flatMap(([path, value]) =>
          value === null
            ? []
            : [[this.source.variableOf(path), { namespace, path, text: variableText(value) }] as const],
        ),
      );
    this.known.set(view, variables);
    return variables;
  }
}
