import {
  type ExplainedNamespace,
  type ExplainedValue,
  type InstanceExplanation,
  type KeyExplanation,
  type SourcedValue,
} from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { UsageError } from '../../exit-codes.js';
import { tableLines } from '../../table.js';
import { type WallClock } from '../../terminal.js';
import { counted, namesText, pathName, valueCell } from '../base/changes.js';
import { stateText } from './instances-command.js';
import { requireApp } from '../base/known-names.js';
import { type ConfigSession } from '../base/session.js';

const gapTexts: Readonly<Record<NonNullable<ExplainedNamespace['gaps']>[number], string>> = {
  'older-sdk': 'the instance is unsupported; upgrade its @conclave/client',
  'hidden-base': 'you cannot view one of the bases',
  'not-retained': 'a release that the instance runs is no longer retained',
  'too-many': 'there are too many keys or local overrides to list',
};

/** `conclave config explain`: all keys of one instance, or one key on all instances. */
export async function explain(
  session: ConfigSession,
  app: string,
  instance: string | undefined,
  { path }: { readonly path?: string },
): Promise<void> {
  const { center, env, terminal } = session;
  if (instance !== undefined && path === undefined) {
    const result = await center.incidents.explainInstance({ env, app }, instance);
    return session.show(result, () => instanceLines(result, terminal.wallClock));
  }
  if (instance !== undefined || path === undefined)
    throw new UsageError(
      'pass either an instance or --path PATH; `conclave config instances` lists the instances',
    );
  const result = await center.incidents.explainKey({ env, app }, path);
  if (result.namespaces.length === 0) {
    await requireApp(session, app);
    throw new UsageError(
      `'${path}' has no value for ${app} in '${env}': it is not set, or a null hides its inherited value; pass the full path of one value`,
    );
  }
  session.show(result, () => keyLines(result));
}

function instanceLines({ instance, namespaces }: InstanceExplanation, clock: WallClock): readonly string[] {
  const build = instance.build === undefined ? '' : `, build ${instance.build}`;
  return [
    `${instance.instance} of ${instance.app} in '${instance.env}'${build}: ${stateText(instance, clock)}`,
    ...(instance.missingSince === undefined ? [] : ['these values are from its last report']),
    ...instance.namespaces.flatMap((each) =>
      each.error === undefined ? [] : [`${refText(each)}: ${each.error}`],
    ),
    ...namespaces.flatMap(({ values, gaps = [], ...name }) => [
      '',
      refText(name),
      ...(values.length === 0
        ? ['no values']
        : tableLines(['KEY', 'VALUE', 'SOURCE', 'NOTE'], values.map(valueRow))),
      ...gaps.map((gap) => `incomplete: ${gapTexts[gap] ?? gap}`),
    ]),
  ];
}

function valueRow(value: ExplainedValue): readonly string[] {
  const { path, expected } = value;
  const notes = [causeText(value), expected && `expected ${sourcedText(expected)}`];
  return [pathName(path), valueText(value), sourceText(value), notes.filter(Boolean).join('; ')];
}

function causeText({ cause, startupRead }: Pick<ExplainedValue, 'cause' | 'startupRead'>): string {
  const read = startupRead === 'changed' ? 'changed since it was read during startup' : 'read during startup';
  return [cause?.replaceAll('-', ' '), startupRead && read].filter(Boolean).join('; ');
}

function stateOf({
  differs,
  withheld,
  cause,
}: KeyExplanation['namespaces'][number]['variants'][number]): string {
  if (withheld === 'not-reported' && cause === undefined) return 'unknown';
  return differs ? 'differs' : 'current';
}

function keyLines({ path, namespaces }: KeyExplanation): readonly string[] {
  return namespaces.flatMap(({ current, variants, omitted = 0, ...name }, at) => {
    const rows = variants.map((variant) => [
      `${stateOf(variant)}${causeText(variant) && ` (${causeText(variant)})`}`,
      valueText(variant),
      sourceText(variant),
      namesText(variant.instances, variant.count),
    ]);
    return [
      ...(at === 0 ? [] : ['']),
      `${pathName(path)} in ${refText(name)}: ${sourcedText(current)}`,
      ...(rows.length === 0
        ? ['no instance reads it']
        : tableLines(['STATE', 'VALUE', 'SOURCE', 'INSTANCES'], rows)),
      ...(omitted === 0
        ? []
        : [`incomplete: too many variants; ${counted(omitted, 'more instance')} may differ`]),
    ];
  });
}

function sourcedText(value: SourcedValue): string {
  return value.source === undefined ? valueText(value) : `${valueText(value)} from ${sourceText(value)}`;
}

function valueText({ value, withheld }: SourcedValue): string {
  if (withheld !== undefined) return `(${withheld.replaceAll('-', ' ')})`;
  return value === undefined ? '(no value)' : valueCell(value);
}

function sourceText({ source }: SourcedValue): string {
  if (source === undefined) return '-';
  const { kind, name, release } = source;
  if (kind === 'local') return 'local override';
  const label = name === undefined ? kind : `${kind} ${name}`;
  if (release === undefined) return label;
  if (kind === 'trial' || kind === 'rollout') return `${label} of ${refText(release)}`;
  return `${kind === 'release' ? '' : `${label} `}${refText(release)} release ${release.release}`;
}
