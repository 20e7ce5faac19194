import { type DocumentView } from '@conclave/client';
import { identityOf, variablesToSet } from '@conclave/client/internal';
import {
  type ConfigTree,
  type ConfigValue,
  mergeNamespaces,
  renderOutput,
  renderVariables,
  rolloutOfRule,
  secretVariablesMark,
} from '@conclave/config-model';
import { isDeepStrictEqual } from 'node:util';
import { type PlannedFile } from './file-plan.js';
import { type RunPlan } from './run-plan.js';

/** The configuration in the form that the command receives. */
export interface Rendering {
  readonly variables: Readonly<Record<string, string>>;
  /** The variables that an SDK in the command applies without a restart. */
  readonly live?: readonly string[];
  /** One for each of the plan's files. */
  readonly contents: readonly string[];
  /** The documents of the plan's namespaces, in that order. */
  readonly views?: readonly DocumentView[];
  /** The decrypted values. */
  readonly secrets: readonly string[];
  /** Names the releases, for messages. */
  readonly label: string;
  /** Identifies them, in the same way on every instance. */
  readonly id: string;
}

/** Linux does not execute a command with a longer `NAME=value`. */
const variableMaxBytes = 128 * 1024 - 1;

/**
 * @param views those of `plan.namespaces`, in that order.
 * @throws an error with the reason for rejecting the release.
 */
export function render(plan: RunPlan, views: readonly DocumentView[]): Rendering {
  const missing = plan.namespaces.find((_, at) => views[at]?.exists === false);
  if (missing !== undefined)
    throw new Error(
      `nothing is released for ${missing} in '${plan.env}'; check the name and --env, or release it`,
    );
  const text = views.find(({ format }) => format === 'text');
  if (text !== undefined && (views.length > 1 || plan.variables !== undefined))
    throw new Error(
      `'${text.namespace}' is plain text; pass it as the only namespace, with --file and without --prefix or --vars`,
    );
  const tree = mergeNamespaces(views.map((view) => view.tree));
  return {
    variables: variablesOf(plan, tree),
    contents: plan.files.map((file) => contentOf(plan, file, views, tree)),
    secrets: views.flatMap(secretsOf),
    id: views.map(identityOf).join('\n'),
    label: views.map((view, at) => `${plan.namespaces[at]} ${releaseName(view)}`).join(', '),
  };
}

/** The environment of the command and its checks. */
export function environmentWith(
  { environment }: RunPlan,
  { variables, secrets }: Rendering,
): RunPlan['environment'] {
  return {
    ...environment,
    ...variables,
    ...secretVariablesMark(environment, Object.entries(variables), secrets),
  };
}

/** @param a the new configuration. */
export function sameVariables(a: Rendering, b: Rendering): boolean {
  const live = new Set([...(a.live ?? []), ...(b.live ?? [])]);
  // Without its key, a live variable needs a restart too.
  const fixed = ({ variables }: Rendering): object =>
    Object.fromEntries(Object.entries(variables).filter(([name]) => !live.has(name)));
  const isRemoved = [...live].some(
    (name) => a.variables[name] === undefined && b.variables[name] !== undefined,
  );
  return !isRemoved && isDeepStrictEqual(fixed(a), fixed(b));
}

/** True if the command cannot tell the two apart. */
export function isSame(a: Rendering, b: Rendering | undefined): boolean {
  return b !== undefined && isDeepStrictEqual(a.contents, b.contents) && sameVariables(a, b);
}

function releaseName({ gray, release }: DocumentView): string {
  if (gray === undefined) return `release ${release}`;
  const rollout = rolloutOfRule(gray);
  if (rollout !== undefined) return `rollout ${rollout}`;
  return gray.startsWith('trial:') ? 'trial' : `gray release ${gray}`;
}

function contentOf(
  plan: RunPlan,
  file: PlannedFile,
  views: readonly DocumentView[],
  tree: ConfigTree,
): string {
  const [first] = views;
  // `text` would contain the ciphertext of an encrypted namespace.
  if (first?.format === 'text') return String(first.values.get('') ?? '');
  return renderOutput(file.format ?? first?.format ?? 'json', tree, plan.variables);
}

function variablesOf(plan: RunPlan, tree: ConfigTree): Rendering['variables'] {
  const { variables: options, environment, exportsVariables } = plan;
  if (options === undefined) return {};
  const released = renderVariables(tree, options);
  const variables = variablesToSet(plan, released, (name) => environment[name] !== undefined);
  if (!exportsVariables) return {};
  for (const [name, value] of variables)
    if (Buffer.byteLength(`${name}=${value}`) > variableMaxBytes)
      throw new Error(`${name} exceeds the limit of 128 KiB for a variable; shorten it, or use --file`);
  return Object.fromEntries(variables);
}

function secretsOf({ origins, values }: DocumentView): string[] {
  return [...origins].flatMap(([path, { secret }]) => (secret ? stringsIn(values.get(path)) : []));
}

function stringsIn(value: ConfigValue | undefined): string[] {
  if (typeof value === 'string') return value === '' ? [] : [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}
