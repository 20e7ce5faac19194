import { Document, Scalar, type ScalarTag, visit } from 'yaml';
import { type ConfigTree } from '../value.js';
import { unicodeEscape } from './unrepresentable.js';

const plainWord = /^(?!(?:y|n|yes|no|on|off|true|false|null|e[-\d]*)$)[a-z][\w./-]*$/i;
/** What JSON leaves unescaped, but YAML 1.1 forbids or reads as a line break. */
const unprintable = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** YAML 1.1 reads `1e-7` as a string, and `1.0e-7` as a number. */
const exponentWithDot: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  test: /^-?\d\.0e[-+]\d+$/,
  identify: (value) => typeof value === 'number' && /^-?\de/.test(String(value)),
  resolve: Number,
  stringify: ({ value }) => String(value).replace('e', '.0e'),
};

/** Renders YAML that has the same values in version 1.2 and in 1.1, which PyYAML and SnakeYAML read. */
export function renderPortableYaml(tree: ConfigTree): string {
  const document = new Document(tree, {
    aliasDuplicateObjects: false,
    customTags: (tags) => [exponentWithDot, ...tags],
  });
  visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && !plainWord.test(node.value)) node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return document.toString({ lineWidth: 0, doubleQuotedAsJSON: true }).replace(unprintable, unicodeEscape);
}
