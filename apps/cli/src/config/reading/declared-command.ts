import {
  CenterError,
  type ChangedValue,
  type KeyTiming,
  keyTimings,
  type NamespaceName,
  type ReleaseOutcome,
  secretPathsOf,
} from '@conclave/center-api';
import {
  type ConfigValue,
  type DeclaredKey,
  flatten,
  isTree,
  KeyChecker,
  type KeyWarning,
  refText,
  valuesOf,
} from '@conclave/config-model';
import { tableLines, visible } from '../../table.js';
import { changeLines } from '../base/changes.js';
import { type ConfigSession } from '../base/session.js';
import { namespaceOf } from '../base/words.js';

const timingTexts: Readonly<Record<KeyTiming, string>> = {
  live: 'applies at once',
  restart: 'applies at a restart',
  unused: 'no instance reads it',
  unknown: 'unknown when it applies',
};

/** `conclave config declared`: lists the keys that config classes read, and warns about the stored values. */
export async function declared(session: ConfigSession, ref: string): Promise<void> {
  const { center, env, terminal } = session;
  const name = namespaceOf(ref, env);
  const state = await center.namespace(name);
  const { readers: _, ...result } = await center.declaredKeys(name);
  const rowOf = ({ path, type, default: initial, secret }: DeclaredKey): readonly string[] => [
    path,
    type ?? '',
    secret === true ? '(secret)' : initial === undefined ? '' : JSON.stringify(initial),
  ];
  session.show(result, () => [
    ...(result.keys.length === 0
      ? [`no instance has declared keys for ${ref} in '${env}'`]
      : tableLines(['PATH', 'TYPE', 'DEFAULT'], result.keys.map(rowOf))),
    ...(result.isOpen ? ['some readers may use other keys too, so unknown keys get no warning'] : []),
  ]);
  const document = state.draft ?? state.current;
  const values = (document && valuesOf(document)) ?? [];
  for (const warning of new KeyChecker(result).warnings(values)) terminal.tell(warningLine(name, warning));
  for (const path of secretPathsOf(state).cleartextIn(values)) terminal.tell(cleartextLine(name, path));
}

/** Formats the changes of a draft, each with when it applies. */
export async function timedChangeLines(
  { center, terminal, isJson }: ConfigSession,
  name: NamespaceName,
  changes: readonly ChangedValue[],
): Promise<readonly string[]> {
  if (isJson || changes.length === 0) return changeLines(changes, Infinity);
  const result = await center.declaredKeys(name).catch((error: unknown) => {
    if (!(error instanceof CenterError)) throw error;
    terminal.tell(`warning: cannot check when the keys apply: ${error.message}`);
    return undefined;
  });
  const timingOf = keyTimings(result);
  return changes.flatMap((change) =>
    changeLines([change], Infinity).map((line, at) =>
      at === 0 ? `${line}  [${timingTexts[timingOf(change.path)]}]` : line,
    ),
  );
}

/** Warns about the values that `set` has saved. They are saved, so a failed request does not fail the command. */
export async function warnOfSet(
  { center, terminal }: ConfigSession,
  name: NamespaceName,
  set: Readonly<Record<string, ConfigValue>>,
): Promise<void> {
  const values = Object.entries(set).flatMap(([path, value]): (readonly [string, ConfigValue])[] =>
    isTree(value)
      ? [...flatten(value)].map(([below, leaf]) => [`${path}.${below}`, leaf] as const)
      : [[path, value] as const],
  );
  if (values.length === 0) return;
  const result = await center.declaredKeys(name).catch((error: unknown) => {
    if (!(error instanceof CenterError)) throw error;
  });
  if (result === undefined) return;
  for (const warning of new KeyChecker(result).warnings(values)) terminal.tell(warningLine(name, warning));
}

export function warnOfRelease({ terminal }: ConfigSession, { env, documents }: ReleaseOutcome): void {
  for (const { app, namespace, warnings = [] } of documents) {
    for (const warning of warnings) terminal.tell(warningLine({ env, app, namespace }, warning));
  }
}

function warningLine(name: NamespaceName, { path, kind, suggestion, expected }: KeyWarning): string {
  const problems: Readonly<Record<KeyWarning['kind'], string>> = {
    'wrong-type': `'${path}' does not have the declared type ${expected}`,
    'unknown-key': `no config class reads '${path}'${suggestion === undefined ? '' : `; did you mean ${suggestion}?`}`,
    'not-permitted': `no instance permits the variable of '${path}', so it has no effect; correct the name, or add it to .env.example or --vars and deploy`,
  };
  return visible(`warning: ${refText(name)}: ${problems[kind] ?? problems['unknown-key']}`);
}

function cleartextLine(name: NamespaceName, path: string): string {
  return visible(
    `warning: ${refText(name)}: the secret '${path}' is stored in cleartext; change the credential, and set the new one with \`conclave config set --secret\``,
  );
}
