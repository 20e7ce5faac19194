import {
  CenterError,
  type EffectiveConfig,
  type NamespaceName,
  type NamespaceState,
} from '@conclave/center-api';
import {
  type ConfigValue,
  type DocumentText,
  parseRef,
  parseReleased,
  refText,
  readValue,
} from '@conclave/config-model';
import { Option } from 'commander';
import { UsageError } from '../../exit-codes.js';
import { visible } from '../../table.js';
import { counted } from '../base/changes.js';
import { type MakeCommand } from '../base/define-command.js';
import { type ConfigSession } from '../base/session.js';
import { exactTime, resolveTime, timeExamples } from '../base/times.js';
import { namespaceOf, positiveInteger } from '../base/words.js';

interface GetOptions {
  readonly draft?: boolean;
  readonly effective?: boolean;
  readonly at?: string;
  readonly release?: string;
}

export function addGet(make: MakeCommand): void {
  make('get', 'print the current configuration or a single value', get)
    .argument('<namespace>', 'app/namespace')
    .argument('[path]', 'path of a value, such as retry.max or hosts.0')
    .option('--draft', 'read the draft instead of the current release')
    .addOption(
      new Option('--at <time>', `read the release of a time, such as ${timeExamples}`).conflicts('draft'),
    )
    .addOption(new Option('--release <number>', 'read an earlier release').conflicts(['draft', 'at']))
    .option('--effective', 'include the values inherited from extended namespaces');
}

/**
 * `conclave config get`: prints the current document or one of its values. Scripts save and import the document, so it
 * includes inherited values only with `--effective`, and their origins go to stderr.
 */
async function get(
  session: ConfigSession,
  ref: string,
  path: string | undefined,
  options: GetOptions,
): Promise<void> {
  const { draft = false, effective = false, at, release } = options;
  if (at !== undefined || release !== undefined) return getPast(session, ref, path, options);
  const name = namespaceOf(ref, session.env);
  const state = await session.center.namespace(name);
  const own = draft ? state.draft : state.current;
  if (own === null) {
    const what = draft ? `${ref} has no draft` : `${ref} has no release`;
    throw new UsageError(`${what} in '${session.env}'${hintFor(state, draft)}`);
  }
  const bases = own.extends.map(parseRef);
  const ownValue = path === undefined || effective ? undefined : valueIn(own, path);
  const isMerged = bases.length > 0 && ownValue === undefined;
  const merged = isMerged ? await readEffective(session, name, { draft, effective }) : undefined;
  reportHiddenBases(session, merged);
  if (path === undefined) {
    const { inherited = [], content = own.content } = merged ?? {};
    const result = {
      ...state,
      ...(bases.length === 0 ? {} : { bases, inherited }),
      ...(effective ? { effective: content } : {}),
    };
    session.showDocument(result, (effective ? content : own.content).replace(/\n$/, ''));
    reportOrigins(session, inherited, effective ? '' : '; add --effective to include them');
    return;
  }
  const value = ownValue ?? valueIn(merged ?? own, path);
  if (value === undefined) {
    const hint =
      isMerged && merged === undefined ? `; it may inherit one from ${bases.map(refText).join(', ')}` : '';
    throw new UsageError(`${ref} has no value at '${path}'${hint}`);
  }
  showValue(session, path, value, merged);
}

async function getPast(
  session: ConfigSession,
  ref: string,
  path: string | undefined,
  { at, release = '', effective = false }: GetOptions,
): Promise<void> {
  const { center, env, terminal } = session;
  const when =
    at === undefined
      ? { release: positiveInteger('--release', release) }
      : { at: resolveTime(terminal, '--at', at) };
  const past = await center.incidents.past(namespaceOf(ref, env), when);
  terminal.tell(
    `release ${past.release} of ${ref}, published at ${exactTime(past.releasedAt, terminal.wallClock)}`,
  );
  reportHiddenBases(session, past);
  if (path === undefined) {
    session.showDocument(past, (effective ? past.content : past.ownContent).replace(/\n$/, ''));
    reportOrigins(session, past.inherited, effective ? '' : '; add --effective to include them');
    return;
  }
  const ownValue = effective ? undefined : valueIn({ format: past.format, content: past.ownContent }, path);
  const value = ownValue === undefined ? valueIn(past, path) : ownValue;
  if (value === undefined) throw new UsageError(`${ref} had no value at '${path}' then`);
  showValue(session, path, value, ownValue === undefined ? past : undefined);
}

function showValue(
  session: ConfigSession,
  path: string,
  value: ConfigValue,
  merged: EffectiveConfig | undefined,
): void {
  session.showDocument(value, typeof value === 'string' ? value : JSON.stringify(value));
  const isShown = (other: string): boolean =>
    `${other}.`.startsWith(`${path}.`) || path.startsWith(`${other}.`);
  reportOrigins(session, merged?.inherited.filter((each) => isShown(each.path)) ?? [], '');
}

function reportHiddenBases(session: ConfigSession, merged: EffectiveConfig | undefined): void {
  for (const base of merged?.hiddenBases ?? []) {
    session.terminal.tell(
      visible(`values from ${refText(base)} are left out: you do not have permission to view it`),
    );
  }
}

/** Without `--effective`, an invalid or just discarded draft must not hide the namespace's own document. */
async function readEffective(
  { center }: ConfigSession,
  name: NamespaceName,
  { draft, effective }: Required<Pick<GetOptions, 'draft' | 'effective'>>,
): Promise<EffectiveConfig | undefined> {
  try {
    return await center.effective(name, draft ? 'draft' : 'current');
  } catch (error) {
    if (effective || !(error instanceof CenterError) || !['invalid', 'not-found'].includes(error.code))
      throw error;
    return undefined;
  }
}

function reportOrigins(
  { terminal }: ConfigSession,
  inherited: EffectiveConfig['inherited'],
  hint: string,
): void {
  const counts = new Map<string, number>();
  for (const { origin } of inherited) counts.set(refText(origin), (counts.get(refText(origin)) ?? 0) + 1);
  const parts = [...counts].map(([origin, count]) => `${counted(count, 'value')} from ${visible(origin)}`);
  if (parts.length > 0) terminal.tell(`inherits ${parts.join(', ')}${hint}`);
}

export function valueIn({ format, content }: DocumentText, path: string): ConfigValue | undefined {
  const { document } = parseReleased(format, content);
  return document.values.get(path) ?? readValue(document, path);
}

function hintFor({ draft }: NamespaceState, isDraft: boolean): string {
  return draft === null || isDraft ? '' : '; add --draft to read the draft';
}
