import { type ConclaveClient } from '../../client.js';
import { shownName } from '../../config/model/config-options.js';
import { type ConfigValidator } from '../../config/model/config-validator.js';
import { type DocumentView } from '../../config/model/document-view.js';
import { currentPreloaded } from '../../config/model/preloaded.js';
import { variableText } from '../../process/process-plan.js';
import { type VariableSource } from './variable-source.js';

export const liveSource = Symbol('source of live variables');

export interface LiveSourceOption {
  readonly liveVariables?: readonly string[];
  readonly [liveSource]?: VariableSource;
}

type FindView = (name: string) => DocumentView | undefined;

/** The variables that ConfigService reads from the current release, converted as the application's schema does. */
export class LiveVariables {
  /** Reads a value as the application has validated it at startup. */
  own: (name: string) => unknown = () => undefined;
  private readonly readers = new Map<string, () => string | undefined>();

  /** The client then rejects a release with a value that cannot have its variable's type. */
  follow(
    client: ConclaveClient,
    { liveVariables: names = [], [liveSource]: source }: LiveSourceOption,
  ): void {
    const { identity } = client.config;
    if (source === undefined || identity === undefined) return;
    const textOf = textReader(source);
    for (const name of names)
      this.readers.set(name, () => textOf(name, (namespace) => client.config.current(namespace)));
    const validate: ConfigValidator = async (documents, context) => {
      // The preload would otherwise forget the conversions of the current values after many candidates.
      for (const name of names) this.get(name);
      const find: FindView = (namespace) => documents.get(shownName(identity, namespace));
      const violations = (): readonly string[] =>
        names.flatMap((name) => this.violationsOf(name, textOf(name, find)));
      // Validators run side by side, so the schema may not have converted these values yet. It reports its own violations.
      const preloaded = currentPreloaded();
      if (violations().length > 0 && preloaded?.hasSchema === true)
        await preloaded.validate(documents, context);
      return violations();
    };
    client.config.addValidator(validate, { countsAsCheck: false });
  }

  has(name: string): boolean {
    return this.readers.has(name);
  }

  /** Undefined when the release has no value for it. */
  get(name: string): unknown {
    const text = this.readers.get(name)?.();
    return text === undefined ? undefined : this.typed(name, text);
  }

  /** Undefined when the string cannot have the variable's type. */
  typed(name: string, text: string): unknown {
    const own = this.own(name);
    if (own !== undefined && text === process.env[name]) return own;
    const converted = currentPreloaded()?.converted?.(name, text);
    if (converted !== undefined && (own === undefined || typeof own === typeof converted)) return converted;
    if (typeof own === 'boolean') return booleans.get(text.trim().toLowerCase());
    if (typeof own === 'number')
      return text.trim() === '' || !Number.isFinite(Number(text)) ? undefined : Number(text);
    return own === undefined || own === null || typeof own === 'string' ? text : undefined;
  }

  private violationsOf(name: string, text: string | undefined): readonly string[] {
    if (text === undefined || this.typed(name, text) !== undefined) return [];
    const type = typeof this.own(name);
    return [
      type === 'object'
        ? `${name}: only your schema can convert this live variable; set CONCLAVE_SCHEMA, or remove it from liveVariables`
        : `${name}: must be a ${type}`,
    ];
  }
}

const booleans: ReadonlyMap<string, boolean> = new Map([
  ...['true', '1', 'yes', 'on'].map((word) => [word, true] as const),
  ...['false', '0', 'no', 'off'].map((word) => [word, false] as const),
]);

/** ConfigService can be read on every request, so each document is converted once. */
function textReader({
  namespaces,
  variableOf,
}: VariableSource): (variable: string, find: FindView) => string | undefined {
  const known = new WeakMap<DocumentView, ReadonlyMap<string, string>>();
  const textsOf = (view: DocumentView): ReadonlyMap<string, string> => {
    const texts =
      known.get(view) ??
      new Map(
        [...view.values].flatMap(([path, value]) =>
          value === null ? [] : [[variableOf(path), variableText(value)] as const],
        ),
      );
    known.set(view, texts);
    return texts;
  };
  return (variable, find) =>
    namespaces
      .flatMap((name) => find(name) ?? [])
      .flatMap((view) => textsOf(view).get(variable) ?? [])
      .at(0);
}
