export const namespaces = ['a', 'b'] as const;
export type Namespace = (typeof namespaces)[number];
export type DocumentName = Namespace | 'base';

/** The namespace that ConfigService reads. */
export const serviceNamespace: Namespace = 'a';

/** Each class is named after the key that it checks. It reads all keys, and rejects a negative value of its own. */
export const classNames = ['x', 'y', 'z'] as const;
export type ClassName = (typeof classNames)[number];

/**
 * The validator rejects a negative `v`, and `port` can be restart-only. `id` and `baseId` identify the documents that
 * a reader has.
 */
export const keys = ['id', 'baseId', ...classNames, 'v', 'port'] as const;
export type Values = Readonly<Partial<Record<(typeof keys)[number], number | undefined>>>;

export type Documents = Readonly<Partial<Record<DocumentName, Values>>>;

export interface Start {
  readonly kind: 'start';
  /**
   * A `client` requests its classes together, and a `script` awaits one after the other. Only a Nest application has a
   * ConfigService.
   */
  readonly host: 'client' | 'script' | 'nest';
  readonly up: 'auto' | 'manual';
  readonly cache: 'kept' | 'lost';
  readonly classes: readonly ClassName[];
}

/** A step that does not apply, such as a registration without a process, does nothing. So any step can be removed. */
export type Step =
  | { readonly kind: 'release'; readonly documents: Documents }
  | { readonly kind: 'rollback'; readonly names: readonly DocumentName[] }
  | { readonly kind: 'override'; readonly namespace: Namespace; readonly values: Values }
  | { readonly kind: 'outage' | 'recovery' | 'up' }
  | { readonly kind: 'register'; readonly classes: readonly ClassName[] }
  | Start;

/** What stays the same during a scenario. */
export interface Setup {
  /** The namespace of each class. */
  readonly classes: Readonly<Partial<Record<ClassName, Namespace>>>;
  /** The namespaces that extend `base`. */
  readonly dependents: readonly Namespace[];
  readonly validator: 'none' | 'sync' | 'async';
  /** Where `port` is declared as restart-only. */
  readonly restartOnly: 'none' | 'option' | 'property';
}

export interface Scenario {
  readonly setup: Setup;
  readonly steps: readonly Step[];
}

/** The releases 1 to 3, which precede the steps. */
export const firstReleases: readonly Documents[] = [
  { base: { baseId: 1, port: 1 } },
  { a: { id: 2, port: 2 } },
  { b: { id: 3 } },
];

export function formatValues(values: Values): string {
  const present = keys.filter((key) => values[key] !== undefined);
  return present.map((key) => `${key}=${values[key]}`).join(' ');
}

/** Leaves out the key that can be restart-only. */
export function formatLiveValues(values: Values): string {
  return formatValues({ ...values, port: undefined });
}

export function formatScenario({ setup, steps }: Scenario): string {
  const compact = (value: object): string => JSON.stringify(value).replaceAll('"', '');
  const lines = steps.map(({ kind, ...details }, index) => `  ${index + 1}. ${kind} ${compact(details)}`);
  return [`  setup ${compact(setup)}`, ...lines].join('\n');
}
