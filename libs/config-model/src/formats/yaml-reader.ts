import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  type Alias,
  type Node,
  type Pair,
  type Scalar,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import { ConfigModelError, type Position } from '../error.js';
import { aliasedBytesMax, byteLength, LimitError } from '../limits.js';
import { type ConfigValue, isTree, setMember } from '../value.js';
import { type MemberNotes, type Objection } from './objection.js';
import { mostDepth, tooDeepMessage } from './path.js';

/** The maximum number of values that all aliases of a document may stand for together. */
const mostAliasedValues = 500_000;

/** A node with an anchor, which aliases can refer to. */
interface Anchored {
  readonly value: ConfigValue;
  /** The number of values in the node, itself included. */
  readonly size: number;
  /** The size of the keys and scalars in the node. */
  readonly bytes: number;
  /** The number of levels in the node. */
  readonly levels: number;
}

/**
 * Converts the nodes of a YAML document into values, in one pass. The value of an anchor is made only once,
 * however many aliases refer to it.
 *
 * Invariant: `anchors` has the newest node of each name, or `open` while that node is being read.
 */
export class YamlReader {
  private readonly anchors = new Map<string, Anchored | 'open'>();
  private values = 0;
  private aliased = 0;
  private bytes = 0;
  private aliasedBytes = 0;
  private deepest = 0;

  constructor(
    private readonly object: Objection,
    private readonly at: (offset: number) => Position,
    private readonly note: MemberNotes | undefined,
  ) {}

  read(node: Node | null): ConfigValue {
    return this.value(node, 0);
  }

  private value(node: unknown, depth: number): ConfigValue {
    if (isAlias(node)) return this.alias(node, depth);
    this.reach(depth, node);
    this.values += 1;
    const anchor = (node as { anchor?: string } | null)?.anchor;
    if (anchor === undefined) return this.unnamed(node, depth);
    const [values, bytes, deepest] = [this.values, this.bytes, this.deepest];
    this.deepest = depth;
    this.anchors.set(anchor, 'open');
    const value = this.unnamed(node, depth);
    this.anchors.set(anchor, {
      value,
      size: this.values - values + 1,
      bytes: this.bytes - bytes,
      levels: this.deepest - depth,
    });
    this.deepest = Math.max(deepest, this.deepest);
    return value;
  }

  private unnamed(node: unknown, depth: number): ConfigValue {
    if (isMap(node)) return this.map(node, depth);
    if (isSeq(node)) return this.list(node, depth);
    return isScalar(node) ? this.scalar(node) : null;
  }

  private alias(node: Alias, depth: number): ConfigValue {
    const anchored = this.anchors.get(node.source);
    // The name is left out, because it can be an unquoted password that starts with an asterisk.
    if (anchored === undefined)
      throw this.wrong(
        'the alias has no anchor before it; if this is a string, write it in single quotes',
        node,
      );
    if (anchored === 'open') throw this.wrong(`the alias *${node.source} is inside its own anchor`, node);
    this.reach(depth + anchored.levels, node);
    this.values += anchored.size;
    this.aliased += anchored.size;
    if (this.aliased > mostAliasedValues) {
      throw new LimitError(
        `aliases expand to more than the limit of ${mostAliasedValues} values`,
        this.place(node),
      );
    }
    const wasWithinLimit = this.aliasedBytes <= aliasedBytesMax;
    this.bytes += anchored.bytes;
    this.aliasedBytes += anchored.bytes;
    if (wasWithinLimit && this.aliasedBytes > aliasedBytesMax) {
      const message = `aliases expand to more than the limit of ${aliasedBytesMax / 2 ** 20} MiB; use fewer aliases of large values`;
      this.object({ message, position: this.place(node) }, 'expansion');
    }
    return anchored.value;
  }

  private reach(depth: number, node: unknown): void {
    if (depth > mostDepth) throw new LimitError(tooDeepMessage, this.place(node));
    if (depth > this.deepest) this.deepest = depth;
  }

  private list(node: YAMLSeq, depth: number): ConfigValue {
    const items = node.items.map((item) => this.value(item, depth + 1));
    if (!isTagged(node, 'omap')) return items;
    const object: Record<string, ConfigValue> = {};
    for (const item of items) {
      if (isTree(item)) for (const [name, value] of Object.entries(item)) setMember(object, name, value);
    }
    return object;
  }

  private map(node: YAMLMap, depth: number): ConfigValue {
    const object: Record<string, ConfigValue> = {};
    /**
     * The members that the map defines itself, with the type of their keys. Merged members are not included.
     */
    const own = new Map<string, string>();
    for (const pair of node.items) {
      if (isMergeKey(pair.key)) {
        this.mergeInto(object, own, pair, depth);
        continue;
      }
      const name = this.name(pair.key, node);
      this.checkTwice(own, name, pair.key);
      this.note?.(object, name, () => this.place(pair.key ?? node));
      setMember(object, name, this.value(pair.value, depth + 1));
    }
    return isTagged(node, 'set') ? Object.keys(object) : object;
  }

  private checkTwice(own: Map<string, string>, name: string, key: unknown): void {
    const type = isScalar(key) ? typeof key.value : 'string';
    const former = own.get(name);
    own.set(name, type);
    if (former === undefined) return;
    const message = `duplicate key '${name}'`;
    if (former === type) throw this.wrong(message, key);
    // Earlier versions took `1` and `'1'` for two keys, and the later one took precedence.
    this.object({ message, position: this.place(key) });
  }

  /**
   * Merges the members of other maps. The map's own members take precedence, wherever they stand; of several
   * merged maps the first one does.
   */
  private mergeInto(
    object: Record<string, ConfigValue>,
    own: ReadonlyMap<string, string>,
    { value }: Pair,
    depth: number,
  ): void {
    const merged = this.value(value, depth);
    for (const source of Array.isArray(merged) ? (merged as ConfigValue[]) : [merged]) {
      if (!isTree(source))
        throw this.wrong('the merge key << requires a map, an alias of a map, or a list of these', value);
      for (const [name, member] of Object.entries(source)) {
        if (own.has(name) || Object.hasOwn(object, name)) continue;
        this.note?.(object, name, () => this.place(value));
        setMember(object, name, member);
      }
    }
  }

  private name(key: unknown, map: YAMLMap): string {
    if (key === null) return '';
    if (isAlias(key)) {
      const value = this.alias(key, 0);
      if (typeof value !== 'object') return String(value);
    }
    if (!isScalar(key)) throw this.wrong('a map key must be a string, a number or a boolean', map);
    if (key.anchor !== undefined) this.value(key, 0);
    const name = keyName(key);
    this.bytes += byteLength(name);
    return name;
  }

  private scalar(node: Scalar): ConfigValue {
    const { value } = node;
    const source = node.source ?? String(value);
    this.bytes += byteLength(source);
    if (typeof value === 'string' || typeof value === 'boolean') return value;
    if (typeof value !== 'number' && typeof value !== 'bigint') return null;
    if (typeof value === 'bigint' ? !Number.isSafeInteger(Number(value)) : !Number.isFinite(value)) {
      throw typeof value === 'bigint'
        ? this.wrong('the number cannot be stored exactly; write it in quotes', node)
        : this.wrong(`${value} is not a finite number; write it in quotes`, node);
    }
    if (hasLossySpelling(node)) {
      const message =
        'the number would lose its leading zeros or plus sign; write it in quotes, or without them';
      this.object({ message, position: this.place(node) });
      // Removing a plus sign only changes the look of a number. Removing leading zeros would damage postal
      // codes, telephone numbers and account numbers.
      if (!/^\+[1-9]/.test(source)) return source;
    }
    return Number(value);
  }

  private place(node: unknown): Position {
    return this.at((node as Partial<Node> | null | undefined)?.range?.[0] ?? 0);
  }

  private wrong(message: string, node: unknown): ConfigModelError {
    return new ConfigModelError('invalid-document', message, this.place(node));
  }
}

function isTagged(node: { readonly tag?: string }, type: string): boolean {
  return node.tag === `tag:yaml.org,2002:${type}`;
}

/** True for `<<` without quotes. */
export function isMergeKey(key: unknown): boolean {
  if (!isScalar(key) || (key.type !== undefined && key.type !== 'PLAIN')) return false;
  return key.value === '<<' || (typeof key.value === 'symbol' && key.value.description === '<<');
}

/** Numbers as names keep their spelling, so that `01067` keeps its zero. */
export function keyName({ value, source }: Scalar): string {
  if (typeof value === 'bigint' || typeof value === 'number') return source ?? String(value);
  return value === null ? '' : String(value);
}

/** True for a number that would lose a leading zero or a plus sign. */
export function hasLossySpelling({ value, source = '' }: Scalar): boolean {
  return (typeof value === 'bigint' || typeof value === 'number') && /^[-+]?0\d|^\+/.test(source);
}
