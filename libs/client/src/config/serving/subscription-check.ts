import { type OnConfigWarning } from '../../base/config-warning.js';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { type DocumentView } from '../model/document-view.js';
import { type RefSource } from './config-ref.js';
import { type StartupValues } from './startup-values.js';

type Definition = Pick<ConfigClassDefinition<object>, 'name' | 'properties'>;

const namedMax = 10;

/** Warns, once for each variable, of subscriptions that cannot emit a release because their variables are not live. */
export class SubscriptionCheck {
  private readonly warned = new Set<string>();

  constructor(
    private readonly startup: StartupValues,
    private readonly warn: OnConfigWarning,
  ) {}

  /** Undefined for a namespace that gives this process no variables. @param name as `app/namespace`. */
  of(name: string, definition: Definition): RefSource['subscribed'] {
    if (!this.startup.hasVariables(name)) return undefined;
    return (view, keys) => {
      const blocking = this.startup.blockingVariables(name, pathsOfKeys(definition, view, keys), view);
      if (blocking.every((variable) => this.warned.has(variable))) return;
      for (const variable of blocking) this.warned.add(variable);
      const more = blocking.length > namedMax ? ` and ${blocking.length - namedMax} more` : '';
      this.warn({
        code: 'variable-not-live',
        namespace: view.namespace,
        message: `a subscription to ${definition.name} will never get a release, because only a restart changes ${blocking.slice(0, namedMax).join(', ')}${more}; add each variable that it should follow to the option liveVariables`,
      });
    };
  }
}

/** A key that is not an input of the class is derived, and may come from any input. */
function pathsOfKeys(
  { properties }: Definition,
  view: DocumentView,
  keys: readonly PropertyKey[] | undefined,
): readonly string[] {
  const inputs = Object.keys(properties ?? view.tree);
  const names = keys?.map(String) ?? inputs;
  const read = names.every((name) => inputs.includes(name)) ? names : inputs;
  return read.map((name) => properties?.[name]?.path ?? name);
}
