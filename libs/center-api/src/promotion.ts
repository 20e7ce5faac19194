import {
  type ConfigValue,
  copyValues,
  type DocumentText,
  familyOf,
  mapsAbove,
  PathSelection,
  parseForEdit,
  parseStored,
  formatRef,
  plainPath,
  refText,
  sameValue,
  sealedTextsIn,
} from '@conclave/config-model';
import { type CenterClient } from './center-client.js';
import {
  type ComparedExtends,
  type ComparedValue,
  compareReleases,
  differingKeys,
  entriesOf,
  type EnvironmentPair,
} from './comparison.js';
import { CenterError, type FailureCode } from './failure.js';
import { InheritedSecrets } from './inherited-secrets.js';
import { type CurrentDocument, type DraftDocument, type NamespaceName, type SaveDraft } from './namespace.js';

export interface PromotionOptions {
  /**
   * Each path selects everything at and below it, in both environments; default: all. A value that only the target has
   * is deleted when its own path is listed.
   */
  readonly paths?: readonly string[];
  /** Lets `paths` select only the values at these paths, and none below them. */
  readonly exact?: boolean;
  /** Promotes the list of extended namespaces; default: true unless `paths` is given. */
  readonly extends?: boolean;
  /** Also deletes the values within the selection that only the target has. */
  readonly prune?: boolean;
  /** Replaces selected values that the target's draft has changed. By default they are a conflict. */
  readonly overwrite?: boolean;
  /** Also promotes the selected secrets, which the center encrypts again. It needs the role `revealer` in the source. */
  readonly secrets?: boolean;
  /** Lets plain values of the source replace secrets of the target, and stores them unencrypted. */
  readonly cleartext?: boolean;
}

export interface PromotionPlan {
  readonly target: NamespaceName;
  /** The selected differences, including those that the target's draft already has. */
  readonly values: readonly ComparedValue[];
  readonly extends: ComparedExtends | null;
  /** Differences within the selection that stay: secrets that were not requested, and values that only the target has. */
  readonly skipped: readonly ComparedValue[];
  /** The paths of the other changes in the target's draft. They stay, and its next release includes them. */
  readonly otherDraftPaths: readonly string[];
  /** The request that saves the target's draft; null when there is nothing to save. */
  readonly save: SaveDraft | null;
}

/**
 * Plans how released values of the source get into the target's draft. It sends no request.
 *
 * @throws CenterError `conflict` when work in the target's draft would be lost; `invalid` for a selection that
 * cannot be promoted; `forbidden` for bases that you cannot view. ConfigModelError when the target's text cannot be edited.
 */
export function planPromotion(pair: EnvironmentPair, options: PromotionOptions = {}): PromotionPlan {
  const release = checkedSource(pair);
  const edited = pair.target.draft ?? pair.target.current;
  // The comparison and the edit then share one parse.
  if (edited !== null) parseForEdit(edited.format, edited.content);
  const comparison = compareReleases(pair);
  const { values, skipped } = select(pair, comparison.values, options);
  const bases = (options.extends ?? options.paths === undefined) ? comparison.extends : null;
  const conflicts = [
    ...values.filter(({ targetDraft }) => targetDraft === 'conflict').map(({ path }) => nameOf(path)),
    ...(bases?.targetDraft === 'conflict' ? ['extends'] : []),
  ];
  if (conflicts.length > 0 && options.overwrite !== true) {
    const problem = `${draftName(pair)} has other changes to ${listed(conflicts)}`;
    throw rejected(
      'conflict',
      problem,
      'release or discard that draft, or overwrite these changes',
      'overwrite',
    );
  }
  const { env, app, namespace, current, draft } = pair.target;
  const pending = values.filter(({ targetDraft }) => targetDraft !== 'promoted');
  const setsBases = bases !== null && bases.targetDraft !== 'promoted';
  const selected = new Set(values.map(({ path }) => plainPath(path)));
  const source = entriesOf(release);
  const isEncryptedInSource = ({ path }: ComparedValue): boolean =>
    sealedTextsIn(source.get(plainPath(path))?.value).length > 0;
  if (setsBases) {
    checkVisibleBases(pair);
    checkKeptBases(pair, skipped, release.extends);
  }
  const save = (): SaveDraft => ({
    ...promotedText(pair, release, pending),
    ...(setsBases ? { extends: release.extends } : {}),
    ...(pending.some(isEncryptedInSource) ? { secretsFrom: pair.source.env } : {}),
    ...(options.cleartext === true ? { cleartext: true } : { keepSecrets: 'promotion' }),
    seen: draft?.revision ?? '0',
    basedOn: current?.release ?? '0',
  });
  return {
    target: { env, app, namespace },
    values,
    extends: bases,
    skipped,
    otherDraftPaths: (draft?.changes ?? [])
      .map(({ path }) => path)
      .filter((path) => !selected.has(plainPath(path))),
    save: pending.length > 0 || setsBases ? save() : null,
  };
}

/** Without a role, a public namespace is shown without its private bases, so the target would lose its own. */
function checkVisibleBases({ source }: EnvironmentPair): void {
  if (source.isReadOnly !== true) return;
  throw rejected(
    'forbidden',
    `promoting the bases of ${refText(source)} needs the role viewer in '${source.env}'`,
    'get that role, or name the paths to promote, which keeps the bases',
    'extends',
  );
}

/** A skipped secret stays only while its base does. Otherwise the target would have no value at all. */
function checkKeptBases(
  pair: EnvironmentPair,
  skipped: readonly ComparedValue[],
  bases: readonly string[],
): void {
  const secrets = new InheritedSecrets(pair.targetInherited ?? []);
  const lost = skipped.filter(({ path }) => {
    const origin = secrets.at(path)?.origin;
    return origin !== undefined && !bases.includes(formatRef(origin));
  });
  if (lost.length === 0) return;
  const paths = listed(lost.map(({ path }) => nameOf(path)));
  throw rejected(
    'invalid',
    `the promotion would remove the base from which ${draftName(pair)} inherits the secret ${paths}`,
    'set that secret in the target first, or name the paths to promote, which keeps the bases',
    'extends',
  );
}

/**
 * Saves the planned draft in one request. It never releases. Resolves with null when there is nothing to save.
 *
 * @throws CenterError (rejects) `conflict` when the target's draft changed after it was read; `forbidden`
 * unless you can edit the target.
 */
export async function applyPromotion(
  center: CenterClient,
  { target, save }: PromotionPlan,
): Promise<DraftDocument | null> {
  return save === null ? null : center.saveDraft(target, save);
}

/** The plan as it was saved. The config center skips the values that would replace secrets of a hidden base. */
export function withoutKeptSecrets(plan: PromotionPlan, saved: DraftDocument | null): PromotionPlan {
  const kept = new Set(saved?.keptSecrets?.map(plainPath));
  const isKept = ({ path }: ComparedValue): boolean => kept.has(plainPath(path));
  const held = plan.values.filter(isKept).map(({ path, isDraftedInSource, targetDraft }) => ({
    path,
    isSecret: true as const,
    isDraftedInSource,
    targetDraft,
  }));
  return {
    ...plan,
    values: plan.values.filter((value) => !isKept(value)),
    skipped: [...plan.skipped, ...held],
  };
}

function checkedSource(pair: EnvironmentPair): CurrentDocument {
  const { source, target } = pair;
  if (source.current === null) {
    throw rejected(
      'invalid',
      `${refText(source)} has no release in '${source.env}'`,
      'release it there first',
    );
  }
  const { problem, conflicts = [] } = target.draft ?? {};
  if (problem !== undefined) {
    throw rejected('conflict', `${draftName(pair)} is invalid (${problem})`, 'correct or discard that draft');
  }
  // Saving would confirm the draft's values over those of the newer release.
  if (conflicts.length > 0) {
    const paths = listed(conflicts.map(({ path }) => nameOf(path)));
    const text = `${draftName(pair)} conflicts with a newer release at ${paths}`;
    throw rejected('conflict', text, 'resolve the conflicts of that draft, or discard it');
  }
  const { format } = target.draft ?? target.current ?? source.current;
  if (familyOf(format) !== familyOf(source.current.format)) {
    const text = `${refText(source)} is ${source.current.format} in '${source.env}' and ${format} in '${target.env}'`;
    throw rejected('invalid', text, 'change the format in one of them');
  }
  return source.current;
}

function select(
  pair: EnvironmentPair,
  differences: readonly ComparedValue[],
  { paths, exact = false, prune = false, secrets = false, cleartext = false }: PromotionOptions,
): Pick<PromotionPlan, 'values' | 'skipped'> {
  const named = new Set(paths?.map(plainPath));
  const keys = paths && (exact ? named : selectionOf(pair, paths));
  const values: ComparedValue[] = [];
  const skipped: ComparedValue[] = [];
  const source = entriesOf(pair.source.current);
  for (const value of differences) {
    const key = plainPath(value.path);
    if (keys?.has(key) === false) continue;
    const { isMovable = false } = value;
    // Cleartext replaces a secret only on request.
    const isPlain = source.has(key) && sealedTextsIn(source.get(key)?.value).length === 0;
    const isHeld = value.isSecret === true && !(secrets && isMovable) && !(cleartext && isPlain);
    if (isHeld && named.has(key)) {
      const problem = `${nameOf(value.path)} holds a secret, which is encrypted for one environment`;
      throw rejected(
        'invalid',
        problem,
        `set it in '${pair.target.env}' directly${isMovable ? ', or add --secrets' : ''}`,
      );
    }
    const stays = isHeld || (!source.has(key) && !prune && !named.has(key));
    (stays ? skipped : values).push(value);
  }
  return { values, skipped };
}

function selectionOf({ source, target }: EnvironmentPair, paths: readonly string[]): PathSelection {
  const releases = [source.current, target.current].flatMap((release) =>
    release === null ? [] : [parseStored(release.format, release.content).values],
  );
  const selection = new PathSelection(paths, releases);
  const [unknown] = selection.unknown;
  if (unknown === undefined) return selection;
  const problem = `neither '${source.env}' nor '${target.env}' has a released value at '${unknown}'`;
  throw rejected('invalid', problem, 'check the path, and name a list as a whole');
}

function promotedText(
  pair: EnvironmentPair,
  release: CurrentDocument,
  pending: readonly ComparedValue[],
): DocumentText {
  const base = pair.target.draft ?? pair.target.current;
  const source = entriesOf(release);
  // A new document also gets the comments and order of the source.
  if (base === null && pending.length === source.size) {
    return { format: release.format, content: release.content };
  }
  const format = base?.format ?? release.format;
  const edits = new Map(pending.map(({ path }) => [path, source.get(plainPath(path))?.value]));
  const edited = {
    format,
    content: copyValues({ format, content: base?.content ?? '' }, release, edits, 'target'),
  };
  // Setting `db` replaces the whole map `db`, with values that were not selected.
  const before = entriesOf(base);
  const selected = new Set(pending.map(({ path }) => plainPath(path)));
  // Setting `db.host` next to a value `db` would give applications a dotted key instead of the source's map.
  const maps = pending.flatMap(({ path }) =>
    format !== 'properties' && source.has(plainPath(path)) ? mapsAbove(path) : [],
  );
  const lost = [...new Set([...differingKeys(before, entriesOf(edited)), ...maps])].filter(
    (key) => !selected.has(key) && !isPlaceholder(before.get(key)?.value),
  );
  if (lost.length === 0) return edited;
  const problem = `the selected values would also replace ${listed(lost.map(nameOf))} in '${pair.target.env}'`;
  throw rejected(
    'invalid',
    problem,
    'select those paths too, select their map with --prune, or delete them from the draft first',
  );
}

/** `db:` and `db: {}` disappear when a value is set below them. */
function isPlaceholder(value: ConfigValue | undefined): boolean {
  return value === undefined || value === null || sameValue(value, {});
}

function draftName({ target }: EnvironmentPair): string {
  return `the draft of ${refText(target)} in '${target.env}', last saved by ${target.draft?.savedBy.name},`;
}

function nameOf(path: string): string {
  return path === '' ? 'the text' : `'${path}'`;
}

function listed(names: readonly string[]): string {
  const shown = names.slice(0, 5).join(', ');
  return names.length > 5 ? `${shown} and ${names.length - 5} more` : shown;
}

function rejected(code: FailureCode, problem: string, remedy: string, field?: string): CenterError {
  return new CenterError({
    code,
    message: `${problem}; nothing was promoted; ${remedy}`,
    ...(field === undefined ? {} : { field }),
  });
}
