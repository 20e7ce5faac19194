import { type Version } from '../../pipeline/changes/effective-values.js';

/** Inside a block map, only a top-level key can begin a line like this. */
const sectionStart = /\n(?=[A-Za-z][\w-]*:\s)/;
const blockMap = /^(?:(?: *#.*|---)?\r?\n)*[A-Za-z][\w-]*:\s/;

/**
 * Two releases without the top-level YAML sections that they share. These have the same difference, and are much cheaper
 * to parse. Undefined when that saves little, or when a section can depend on another one or on a base.
 */
export function changedSections(before: Version, after: Version): readonly [string, string] | undefined {
  if (!hasIndependentSections(before) || !hasIndependentSections(after)) return undefined;
  const [from, to] = [sectionsOf(before), sectionsOf(after)];
  const texts = [without(from, to), without(to, from)] as const;
  // Neighboring rows share the parsing of whole documents, so that costs only one document for each row.
  return texts[0].length + texts[1].length < after.content.length ? texts : undefined;
}

function hasIndependentSections({ format, content, extends: bases }: Version): boolean {
  const hasAliases = content.includes('*') && /(?<!\w)&/.test(content);
  return (
    format === 'yaml' &&
    bases.length === 0 &&
    !hasAliases &&
    !content.includes('<<') &&
    blockMap.test(content)
  );
}

/** Splitting with a lookbehind would keep the line breaks too, but is many times slower. */
function sectionsOf({ content }: Version): readonly string[] {
  return content.split(sectionStart).map((text, at, all) => (at < all.length - 1 ? `${text}\n` : text));
}

function without(sections: readonly string[], others: readonly string[]): string {
  const shared = new Set(others);
  return sections.filter((section) => !shared.has(section)).join('');
}
