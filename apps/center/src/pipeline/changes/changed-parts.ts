import {
  type ConfigValue,
  familyOf,
  flatten,
  isTree,
  type ParsedDocument,
  sameValue,
} from '@conclave/config-model';

/** The documents of one merge, bases first. */
type Stack = readonly ParsedDocument[];

interface Member {
  readonly name: string;
  readonly value: ConfigValue;
  /** The place in its object. It decides the order of the changes. */
  readonly position: number;
}

/**
 * Reduces two versions of a stack to the parts that decide their difference. Merging the reduced stacks gives the
 * same changes as merging the whole ones, in the same order and with the same origins. A document is indexed and
 * compared once, so a base costs each further dependent only the size of its change.
 *
 * It relies on one property of a merge: two names affect each other only if one begins with the other and a dot.
 */
export class ChangedParts {
  private readonly roots = new WeakMap<ParsedDocument, Group>();

  /** Both stacks have the same length. Each result is only fit for a comparison with the other. */
  of(before: Stack, after: Stack): readonly [Stack, Stack] {
    const documents = [...before, ...after];
    const kept = reduced(documents.map((document) => this.rootOf(document)));
    const parts = documents.map((document, at) => withMembers(document, kept[at]!));
    return [parts.slice(0, before.length), parts.slice(before.length)];
  }

  private rootOf(document: ParsedDocument): Group {
    const root =
      this.roots.get(document) ??
      Group.of(familyOf(document.format) === 'tree' ? Object.entries(document.tree) : [...document.values]);
    this.roots.set(document, root);
    return root;
  }
}

/** The members of one object whose names begin with the same segments, as `db`, `db.host` and `db.port` do. */
class Group {
  readonly hasNull: boolean;
  /** True when every name continues after the common segments. */
  readonly isDotted: boolean;
  private knownSubgroups: ReadonlyMap<string, Group> | undefined;
  private knownInside: Group | undefined;
  private readonly differences = new WeakMap<Group, readonly string[]>();

  /** @param offset the length of the common segments, with a dot after each. */
  private constructor(
    readonly members: readonly Member[],
    private readonly offset: number,
  ) {
    this.hasNull = members.some(({ value }) => value === null);
    this.isDotted = members.every(({ name }) => name.length >= offset);
  }

  static of(entries: readonly (readonly [string, ConfigValue])[]): Group {
    return new Group(
      entries.map(([name, value], position) => ({ name, value, position })),
      0,
    );
  }

  /** By the next segment of the names. */
  get subgroups(): ReadonlyMap<string, Group> {
    const { members, offset } = this;
    this.knownSubgroups ??= new Map(
      Map.groupBy(members, ({ name }) => name.slice(offset).split('.', 1)[0]!)
        .entries()
        .map(([segment, each]) => [segment, new Group(each, offset + segment.length + 1)]),
    );
    return this.knownSubgroups;
  }

  /** The members of the nested object, if the group is just that object. */
  get inside(): Group | undefined {
    const { value } = this.members[0]!;
    if (this.members.length > 1 || this.isDotted || !isTree(value)) return undefined;
    return (this.knownInside ??= Group.of(Object.entries(value)));
  }

  /** The segments whose subgroups differ. */
  differingFrom(other: Group): readonly string[] {
    if (other === this) return [];
    const segments =
      this.differences.get(other) ??
      [...new Set([...this.subgroups.keys(), ...other.subgroups.keys()])].filter(
        (segment) => !isSameGroup(this.subgroups.get(segment), other.subgroups.get(segment)),
      );
    this.differences.set(other, segments);
    return segments;
  }
}

/** The same group in each document: first the earlier stack, then the later one. Undefined where it is missing. */
type Groups = readonly (Group | undefined)[];
/** The members that remain in each document. */
type Kept = readonly (readonly Member[])[];

function reduced(groups: Groups): Kept {
  const subgroupsAt = (segment: string): Groups => groups.map((group) => group?.subgroups.get(segment));
  const changed = changedSegments(groups);
  const parts = [...changed].map((segment) => reducedChange(subgroupsAt(segment)));
  // An object without members is a value of its own, so the unchanged members must still show that it has some.
  for (const segment of unchangedSegments(groups, changed)) {
    const subgroups = subgroupsAt(segment);
    if (subgroups.some((group) => group?.hasNull === true)) {
      parts.push(whole(subgroups));
    } else {
      // No document deletes this member, so a placeholder for it represents all the others.
      parts.push(subgroups.map((group) => (group ? [{ ...group.members[0]!, value: true }] : [])));
      break;
    }
  }
  return groups.map((_, at) => parts.flatMap((part) => part[at]!).sort((a, b) => a.position - b.position));
}

/** A group stays whole unless all documents spell it in the same way: with dotted names, or as one object. */
function reducedChange(groups: Groups): Kept {
  const present = groups.filter((group) => group !== undefined);
  if (present.every(({ isDotted }) => isDotted)) return reduced(groups);
  if (present.some(({ inside }) => inside === undefined)) return whole(groups);
  const insides = reduced(groups.map((group) => group?.inside));
  return groups.map((group, at) =>
    group ? [{ ...group.members[0]!, value: Object.fromEntries(entriesOf(insides[at]!)) }] : [],
  );
}

function changedSegments(groups: Groups): ReadonlySet<string> {
  const half = groups.length / 2;
  return new Set(
    groups.slice(0, half).flatMap((before, at) => {
      const after = groups[half + at];
      if (before !== undefined && after !== undefined) return before.differingFrom(after);
      return [...((before ?? after)?.subgroups.keys() ?? [])];
    }),
  );
}

function* unchangedSegments(groups: Groups, changed: ReadonlySet<string>): Generator<string> {
  const seen = new Set(changed);
  for (const group of groups) {
    for (const segment of group?.subgroups.keys() ?? []) {
      if (!seen.has(segment)) yield segment;
      seen.add(segment);
    }
  }
}

function isSameGroup(a: Group | undefined, b: Group | undefined): boolean {
  if (a === undefined || b === undefined || a.members.length !== b.members.length) return false;
  return a.members.every(({ name, value }, at) => {
    const other = b.members[at]!;
    return name === other.name && sameValue(value, other.value);
  });
}

function whole(groups: Groups): Kept {
  return groups.map((group) => group?.members ?? []);
}

function withMembers({ format }: ParsedDocument, members: readonly Member[]): ParsedDocument {
  // Only the values of properties are merged.
  if (familyOf(format) !== 'tree') return { format, values: new Map(entriesOf(members)), tree: {} };
  const tree = Object.fromEntries(entriesOf(members));
  return { format, values: flatten(tree), tree };
}

function entriesOf(members: readonly Member[]): [string, ConfigValue][] {
  return members.map(({ name, value }) => [name, value]);
}
