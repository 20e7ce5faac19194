import { type ExplainedNamespace, type ExplainedValue } from '@conclave/center-api';
import { type AppliedRelease, parseRef, reportedTraits, sourceLimits } from '@conclave/config-model';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type Configuration, isSameFinding, masked } from './configuration.js';
import { type Configurations } from './configurations.js';
import { reportedPath, runningRelease, winnerOf } from './reported-path.js';

type Gap = NonNullable<ExplainedNamespace['gaps']>[number];

/** Every key that an instance has, or should have, in one of its namespaces. @param room the maximum number of keys. */
export async function explainNamespace(
  configurations: Configurations,
  { id, row }: Report,
  name: string,
  room: number,
): Promise<ExplainedNamespace> {
  if (row.isUnsupported) return { ...parseRef(name), values: [], gaps: ['older-sdk'] };
  const applied = row.namespaces.get(name)!;
  const { heads } = configurations;
  const releases = [
    heads.expected(name, reportedTraits(id.instance, row)),
    heads.expected(name),
    runningRelease(row, applied),
    ...(applied.held ?? []),
  ];
  const all: Configuration[] = [];
  for (const release of releases) {
    const configuration = await configurations.of(name, release);
    if (configuration === undefined) return { ...parseRef(name), values: [], gaps: ['too-many'] };
    all.push(configuration);
  }
  const distinct = [...new Set(all)];
  const declared = await configurations.secretsOf(name);
  const showsLocal = configurations.showsLocalValues(name);
  const paths = [...new Set([...distinct.flatMap((each) => [...each.paths]), ...localPaths(applied)])].sort();
  const values: ExplainedValue[] = [];
  for (const path of paths.slice(0, room)) {
    const reported = reportedPath(row, applied, path);
    const configuration =
      all[releases.indexOf(reported.release)] ?? (await configurations.of(name, reported.release));
    const released = configuration?.find(path) ?? { withheld: 'not-reported' };
    const expected = all[0]!.find(path);
    const { finding, isOverridden } = winnerOf(reported, released, showsLocal);
    if ((finding.source ?? expected.source) === undefined) continue;
    // An earlier release or an override can have the cleartext of a value that is encrypted elsewhere.
    const isSecret = declared.overlaps(path) || distinct.some((each) => each.isSecret(path));
    if (!configurations.uses({ id, row }, name, path)) {
      values.push({ path, expected: masked(expected, isSecret), cause: 'unused' });
      continue;
    }
    const differs = isOverridden || !isSameFinding(released, expected);
    const cause = isOverridden ? 'overridden' : reported.cause;
    values.push({
      path,
      ...masked(finding, isSecret),
      ...(differs && { expected: masked(expected, isSecret), cause }),
      ...(reported.startupRead && { startupRead: reported.startupRead }),
    });
  }
  const gaps = gapsOf(all.slice(2), applied.isPartial === true || paths.length > room);
  return { ...parseRef(name), values, ...(gaps.length > 0 && { gaps }) };
}

/** Without the removed paths, whose names can come from a base that the caller cannot view. */
function localPaths({ local = [], overridden = [] }: AppliedRelease): readonly string[] {
  const named = local.flatMap(({ values }) =>
    values.flatMap(([path, value]) => (value === null ? [] : path)),
  );
  return [
    ...named,
    ...overridden.slice(0, sourceLimits.paths).filter(({ length }) => length <= sourceLimits.length),
  ];
}

function gapsOf(inUse: readonly Configuration[], isPartial: boolean): readonly Gap[] {
  const reasons = inUse.flatMap(({ unreadable }) => unreadable.map(({ withheld }) => withheld));
  const gaps: readonly (Gap | false)[] = [
    reasons.includes('hidden') && 'hidden-base',
    reasons.includes('not-retained') && 'not-retained',
    isPartial && 'too-many',
  ];
  return gaps.filter((gap) => gap !== false);
}
