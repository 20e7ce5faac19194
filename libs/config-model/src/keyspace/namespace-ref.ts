import { ConfigModelError } from '../error.js';
import { decodeSegment, encodeSegment, isImportableName } from './names.js';

/** Refers to a namespace of the same environment. It is stored as `app/namespace`. */
export interface NamespaceRef {
  readonly app: string;
  readonly namespace: string;
}

/**
 * Formats the reference as `app/namespace`, with each name encoded as a segment of a key. Equal texts mean
 * the same namespace.
 */
export function formatRef(ref: NamespaceRef): string {
  return `${encodeSegment(ref.app, 'app')}/${encodeSegment(ref.namespace, 'namespace')}`;
}

/**
 * Formats the reference for people, with names as they are. Only names with `/` or `%` are written as in
 * {@link formatRef}.
 */
export function refText(ref: NamespaceRef): string {
  const text = `${ref.app}/${ref.namespace}`;
  return /%|\/.*\//.test(text) ? formatRef(ref) : text;
}

/**
 * Parses the output of {@link formatRef} or {@link refText}.
 *
 * @throws ConfigModelError `invalid-name` when the text is not `app/namespace`.
 */
export function parseRef(text: string): NamespaceRef {
  const [app, namespace, ...rest] = text.split('/');
  if (app === undefined || namespace === undefined || rest.length > 0) {
    throw new ConfigModelError('invalid-name', `'${text}' does not name a namespace as app/namespace`);
  }
  if (!text.includes('%') && [app, namespace].every(isImportableName)) return { app, namespace };
  return { app: decodeSegment(app), namespace: decodeSegment(namespace) };
}
