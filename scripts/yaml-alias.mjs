import { resolve } from 'node:path';

/**
 * Makes a bundle take the ES modules of the YAML parser, of which it keeps only what is used. The parser's files for
 * Node.js also read a debugging variable for every token, which takes a tenth of a parse.
 */
export const yamlAlias = { yaml: resolve(import.meta.dirname, '../node_modules/yaml/browser/index.js') };
