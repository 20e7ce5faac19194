import { ConfigModelError, formatOfFile, isTree, parseStored } from '@conclave/config-model';
import { DocumentRejection, formatNamed } from './archived-document.js';
import { type SourceLayout } from './source-layout.js';
import { type SourceReading } from './source-reading.js';

interface KnownItem {
  readonly type?: string;
  readonly description?: string;
}

/**
 * Reads a Nacos export, which has a file `<group>/<dataId>` for each document. A group becomes an app, a data ID
 * becomes a namespace. The archive does not name the environment.
 */
export function readNacosDocuments(
  reading: SourceReading,
  files: readonly string[],
  { root, metadata }: SourceLayout,
): void {
  const known = new Map<string, KnownItem>();
  // The older `.meta.yml` is not YAML, and has neither formats nor descriptions.
  if (metadata?.endsWith('.metadata.yml') === true)
    reading.read(metadata, (text) => void addItems(known, text));
  for (const file of files) {
    const [app = '', ...rest] = file.slice(root.length).split('/');
    const namespace = rest.join('/');
    const { type, description } = known.get(`${app}/${namespace}`) ?? {};
    if (namespace === '') reading.skip(file, 'it is not in a group folder');
    else if (rest.length > 1 && metadata === undefined)
      reading.reject(file, 'the path is not <group>/<dataId>; import one Nacos namespace at a time');
    else {
      // Text is the default type in Nacos, and its clients choose their parser by the extension.
      const declared = formatNamed(type ?? 'text');
      const format = declared === 'text' ? (formatOfFile(namespace) ?? 'text') : declared;
      const details = {
        ...(description === undefined ? {} : { description }),
        // Nacos stores such a document encrypted, and decrypts it for an export.
        ...(namespace.startsWith('cipher-') && { isConfidential: true }),
      };
      reading.read(file, (content) => ({ file, app, namespace, format, content, ...details }));
    }
  }
  const present = new Set(files);
  for (const path of known.keys()) {
    if (!present.has(root + path))
      reading.skip(root + path, 'the metadata lists it, but the file is missing');
  }
}

function addItems(known: Map<string, KnownItem>, text: string): void {
  let items: unknown;
  try {
    items = parseStored('yaml', text).tree['metadata'];
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    throw new DocumentRejection(`${error.message}; formats are taken from file extensions instead`);
  }
  for (const item of Array.isArray(items) ? items : []) {
    if (!isTree(item)) continue;
    const { group, dataId, type, desc } = item;
    known.set(`${String(group)}/${String(dataId)}`, {
      ...(typeof type === 'string' && type !== '' ? { type } : {}),
      ...(typeof desc === 'string' && desc !== '' ? { description: desc } : {}),
    });
  }
}
