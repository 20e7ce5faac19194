import { type KeyExplanation, type KeyVariant } from '@conclave/center-api';
import { parseRef } from '@conclave/config-model';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type Configuration, isSameFinding, masked } from './configuration.js';
import { type Configurations } from './configurations.js';
import { identityOf, type ReportedPath, reportedPath, winnerOf } from './reported-path.js';

export interface NamespaceVariants {
  readonly shown: KeyExplanation['namespaces'][number];
  /** Whether a release or an instance has the key. `possible`: only a document that was not read could have it. */
  readonly presence: 'certain' | 'possible' | 'absent';
}

/** The instances whose reports say the same about the key. */
interface Group {
  readonly reported: ReportedPath;
  readonly instances: string[];
}

type Variant = Omit<KeyVariant, 'count' | 'instances'>;

const groupsMax = 200;
const namesMax = 100;

/** One key of a namespace on all instances that read it. @param path without escapes. */
export async function keyVariants(
  configurations: Configurations,
  name: string,
  reports: readonly Report[],
  path: string,
): Promise<NamespaceVariants> {
  const current = await configurations.of(name, configurations.heads.expected(name));
  if (current === undefined)
    return {
      presence: 'possible',
      shown: {
        ...parseRef(name),
        current: { withheld: 'not-reported' },
        variants: [],
        omitted: reports.length,
      },
    };
  const groups: (Group & { readonly configuration: Configuration })[] = [];
  const unused = new Set(reports.filter((report) => !configurations.uses(report, name, path)));
  const users = reports.filter((report) => !unused.has(report));
  for (const group of largestGroups(users, name, path)) {
    const configuration = await configurations.of(name, group.reported.release);
    if (configuration !== undefined) groups.push({ ...group, configuration });
  }
  const all = [current, ...groups.map(({ configuration }) => configuration)];
  const isSecret =
    (await configurations.secretsOf(name)).overlaps(path) || all.some((each) => each.isSecret(path));
  const wanted = current.find(path);
  const looks = groups.map(
    ({ reported, configuration, instances }): readonly [Variant, readonly string[]] => {
      const released = configuration.find(path);
      const { finding, isOverridden } = winnerOf(reported, released, configurations.showsLocalValues(name));
      // Comparing a reported value with a secret would confirm a guess.
      const differs = isOverridden
        ? isSecret || !isSameFinding(finding, wanted)
        : !isSameFinding(released, wanted);
      const cause = isOverridden ? 'overridden' : differs && causeOf(configurations, name, reported);
      const { startupRead } = reported;
      const notes = { ...(cause && { cause }), ...(startupRead && { startupRead }) };
      return [{ ...masked(finding, isSecret), differs, ...notes }, instances];
    },
  );
  if (unused.size > 0)
    looks.push([{ differs: true, cause: 'unused' }, [...unused].map(({ id }) => id.instance)]);
  const variants = combined(looks);
  const omitted = variants.reduce((rest, { count }) => rest - count, reports.length);
  const isCertain =
    all.some((each) => each.has(path)) || groups.some(({ reported }) => reported.local?.source !== undefined);
  const isPossible = omitted > 0 || all.some(({ unreadable }) => unreadable.length > 0);
  return {
    presence: isCertain ? 'certain' : isPossible ? 'possible' : 'absent',
    shown: {
      ...parseRef(name),
      current: masked(wanted, isSecret),
      variants,
      ...(omitted > 0 && { omitted }),
    },
  };
}

/** The only step that runs for every instance, so it reads no release. */
function largestGroups(reports: readonly Report[], name: string, path: string): readonly Group[] {
  const groups = new Map<string, Group>();
  for (const { id, row } of reports) {
    const reported = reportedPath(row, row.namespaces.get(name)!, path);
    const { release, local, isCached, cause, startupRead } = reported;
    const key = `${cause} ${startupRead} ${isCached} ${JSON.stringify(local)} ${identityOf(release)}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { reported, instances: [id.instance] });
    else group.instances.push(id.instance);
  }
  return [...groups.values()].sort((a, b) => b.instances.length - a.instances.length).slice(0, groupsMax);
}

/** A canary differs on purpose, and its source says so. */
function causeOf(
  { heads, canView }: Configurations,
  name: string,
  { release, cause }: ReportedPath,
): Variant['cause'] {
  const releases = [[name, release] as const, ...(release.extends ?? [])];
  const isServed = releases.every(([each, reported]) => !canView(each) || heads.isServed(each, reported));
  return cause === 'pending' && isServed ? undefined : cause;
}

/** Groups look the same when they differ only in other documents, or in a masked value. */
function combined(groups: readonly (readonly [Variant, readonly string[]])[]): readonly KeyVariant[] {
  const byLook = new Map<string, readonly [Variant, readonly string[]]>();
  for (const [variant, instances] of groups) {
    const key = JSON.stringify(variant);
    byLook.set(key, [variant, instances.concat(byLook.get(key)?.[1] ?? [])]);
  }
  return [...byLook.values()]
    .map(([variant, names]) => ({
      ...variant,
      count: names.length,
      instances: names.toSorted().slice(0, namesMax),
    }))
    .sort((a, b) => Number(b.differs) - Number(a.differs) || b.count - a.count);
}
