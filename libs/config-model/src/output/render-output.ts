import { plainPath } from '../formats/path.js';
import { renderProperties } from '../formats/properties.js';
import { type ConfigTree } from '../value.js';
import { renderDotenv } from './dotenv.js';
import { collisionsOf, namedValues } from './named-values.js';
import { renderPortableYaml } from './portable-yaml.js';
import { unicodeEscape, UnrepresentableError } from './unrepresentable.js';
import { type VariableOptions } from './variables.js';

/** The formats in which applications without the SDK receive their configuration. */
export const outputFormats = ['json', 'yaml', 'properties', 'dotenv'] as const;
export type OutputFormat = (typeof outputFormats)[number];

/**
 * Renders a merged tree for the parsers of other languages.
 *
 * @param options apply to `dotenv` only.
 * @throws UnrepresentableError with the paths that the format cannot hold. JSON and YAML hold everything.
 */
export function renderOutput(format: OutputFormat, tree: ConfigTree, options: VariableOptions = {}): string {
  switch (format) {
    case 'json':
      return `${JSON.stringify(tree, undefined, 2)}\n`;
    case 'yaml':
      return renderPortableYaml(tree);
    case 'properties':
      return renderAsciiProperties(tree);
    case 'dotenv':
      return renderDotenv(tree, options);
  }
}

/** Java reads properties as ISO 8859-1 or as UTF-8, depending on the method. ASCII is correct in both. */
function renderAsciiProperties(tree: ConfigTree): string {
  const values = namedValues(tree, plainPath);
  const collisions = collisionsOf(values);
  if (collisions.length > 0) throw new UnrepresentableError('properties', collisions);
  const file = renderProperties(new Map(values.map(({ name, text }) => [name, text])));
  return file.replace(/[^\n -~]/g, unicodeEscape);
}
