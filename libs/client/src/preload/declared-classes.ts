import { type ClientOptions } from '../client.js';
import { type ConfigClassRef, isConfigClass } from '../config/model/config-class.js';
import { type ConfigOptions } from '../config/model/config-options.js';
import { registrationToken } from '../config/model/registration-token.js';

/** The options of `ConclaveModule.forRoot` that decide which values a class gets. */
export type ConnectionOptions = Omit<ClientOptions, 'config'> & Partial<ConfigOptions>;

export interface DeclaredConnection {
  readonly classes: Set<ConfigClassRef<object>>;
  /** Undefined when they come from a factory, which needs providers. */
  options?: ConnectionOptions | undefined;
}

interface Registration {
  readonly name: string;
  readonly classes?: readonly ConfigClassRef<object>[];
  readonly options?: ConnectionOptions;
}

interface DynamicModule {
  readonly module?: unknown;
  readonly forwardRef?: () => unknown;
  readonly imports?: readonly unknown[];
  readonly providers?: readonly ({ readonly provide?: unknown; readonly useValue?: unknown } | undefined)[];
}

export const defaultConnection = 'default';

/** Finds config classes among exports, and in the imports of Nest modules, by connection. It creates no provider. */
export async function declaredClasses(
  exported: readonly unknown[],
): Promise<ReadonlyMap<string, DeclaredConnection>> {
  const connections = new Map<string, DeclaredConnection>();
  const add = ({ name, classes = [], options }: Registration): void => {
    const connection = connections.get(name) ?? { classes: new Set() };
    for (const configClass of classes) connection.classes.add(configClass);
    connection.options ??= options;
    connections.set(name, connection);
  };
  // A set also visits what is added during the loop, and each module only once.
  const modules = new Set<unknown>(exported.filter((value) => typeof value === 'function'));
  for (const entry of modules) {
    const { module, forwardRef, imports = [], providers = [] } = describe(await entry);
    for (const other of [module, forwardRef?.(), ...imports]) if (other !== undefined) modules.add(other);
    for (const provider of providers)
      if (provider?.provide === registrationToken) add((provider.useValue as () => Registration)());
  }
  const registered = new Set([...connections.values()].flatMap(({ classes }) => [...classes]));
  add({
    name: defaultConnection,
    classes: exported.filter(isConfigClass).filter((one) => !registered.has(one)),
  });
  return connections;
}

function describe(module: unknown): DynamicModule {
  if (typeof module !== 'function') return module ?? {};
  const metadata = Reflect as { getMetadata?(key: string, target: object): readonly unknown[] | undefined };
  return { imports: metadata.getMetadata?.('imports', module) ?? [] };
}
