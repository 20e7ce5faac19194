// The parse that the functions of document.ts share. They differ in what they do with an objection.
import { ConfigModelError } from '../error.js';
import { atOnce, type Steps } from '../steps.js';
import { type ConfigValue, isTree } from '../value.js';
import { type DocumentFormat, type ParsedDocument } from './document.js';
import { flatten, unflatten } from './flatten.js';
import { parseJson } from './json.js';
import { checkNames, checkPathBytes } from './name-check.js';
import { type Objection, refuse } from './objection.js';
import { cachedOutcome, type ParseOutcome } from './parse-cache.js';
import { parseProperties } from './properties.js';
import { type NodeListener, parseYaml } from './yaml.js';

export function withoutExpansion(object: Objection): Objection {
  return (warning, limit) => (limit === 'expansion' ? refuse : object)(warning, limit);
}

/**
 * @param object must reject an expansion, because a cached outcome ends there.
 * @param onNodes is called only if YAML is really parsed, so not for a cached text.
 */
export function readCached(
  format: DocumentFormat,
  text: string,
  object: Objection,
  onNodes?: NodeListener,
): ParsedDocument {
  const outcome = cachedOutcome(format, text, () => outcomeOf(format, text, onNodes));
  if (outcome === undefined) return atOnce(read(format, text, object, onNodes));
  for (const objection of outcome.objections) object(...objection);
  if (outcome.result instanceof ConfigModelError) throw outcome.result;
  return outcome.result;
}

function outcomeOf(format: DocumentFormat, text: string, onNodes?: NodeListener): ParseOutcome {
  const objections: Parameters<Objection>[] = [];
  const note = withoutExpansion((...objection) => objections.push(objection));
  try {
    return { format, objections, result: atOnce(read(format, text, note, onNodes)) };
  } catch (error) {
    if (error instanceof ConfigModelError) return { format, objections, result: error };
    throw error;
  }
}

export function* read(
  format: DocumentFormat,
  given: string,
  object: Objection,
  onNodes?: NodeListener,
): Steps<ParsedDocument> {
  if (format === 'text') return { format, values: new Map([['', given]]), tree: {} };
  // Some editors begin a file with a byte-order mark.
  const text = given.startsWith('\uFEFF') ? given.slice(1) : given;
  if (format === 'properties') {
    const values = parseProperties(text, object);
    return { format, values, tree: unflatten(values) };
  }
  const value =
    text.trim() === ''
      ? {}
      : format === 'json'
        ? parseJson(text)
        : ((yield* parseYaml(text, object, { onNodes })) ?? {});
  if (!isTree(value)) throw notAnObject(format, value);
  checkPathBytes(value, object);
  checkNames(value, object, (note) =>
    format === 'json' ? parseJson(text, note) : atOnce(parseYaml(text, () => undefined, { note })),
  );
  return { format, values: flatten(value), tree: value };
}

function notAnObject(format: 'json' | 'yaml', value: ConfigValue): ConfigModelError {
  const [name, wanted] = format === 'json' ? ['JSON', 'an object'] : ['YAML', 'a map'];
  const found = Array.isArray(value) ? 'a list' : `a ${typeof value}`;
  return new ConfigModelError(
    'invalid-document',
    `the root of a ${name} document must be ${wanted}, not ${found}`,
    {
      line: 1,
      column: 1,
    },
  );
}
