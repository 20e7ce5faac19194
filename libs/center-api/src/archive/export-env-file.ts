import {
  type DocumentText,
  type EnvExport,
  parseRef,
  refText,
  renderEnvExport,
  UnrepresentableError,
} from '@conclave/config-model';
import { type CenterClient } from '../center-client.js';
import { CenterError } from '../failure.js';
import { type NamespaceName } from '../namespace.js';
import { checkRole } from './permissions.js';

export interface EnvFileExport extends EnvExport {
  /** True when the namespace has a draft, which is not part of the export. */
  readonly hasDraft: boolean;
  /** The extended namespaces whose values are not in the file, as `app/namespace`. */
  readonly missingBases: readonly string[];
}

/**
 * Reads the current release of one namespace as a `.env` file. As in every export, secrets stay encrypted, and
 * another team's public namespace is not exported.
 *
 * @param effective includes the inherited values, which an import of the file would turn into the namespace's own.
 * @throws CenterError (rejects)
 */
export async function readEnvExport(
  center: CenterClient,
  name: NamespaceName,
  { effective = false }: { readonly effective?: boolean | undefined } = {},
): Promise<EnvFileExport> {
  const place = `${refText(name)} in ${name.env}`;
  checkRole((await center.session()).grants, 'viewer', name, `export ${place}; nothing was exported`);
  const { current, draft } = await center.namespace(name);
  if (current === null) {
    const message = `${place} has no release; nothing was exported; release it first`;
    throw new CenterError({ code: 'not-found', message });
  }
  if (current.format === 'text') {
    const message = `${place} is plain text, which has no variables; nothing was exported; export its app to a folder`;
    throw new CenterError({ code: 'invalid', message });
  }
  const merged = effective ? await center.effective(name, 'current') : undefined;
  return {
    ...rendered(merged ?? current),
    hasDraft: draft !== null,
    missingBases: (merged?.hiddenBases ?? current.extends.map(parseRef)).map(refText),
  };
}

function rendered(document: DocumentText): EnvExport {
  try {
    return renderEnvExport(document);
  } catch (error) {
    if (!(error instanceof UnrepresentableError)) throw error;
    const message = `${error.summary}; nothing was exported; change these keys or values, or export the app to a folder`;
    throw new CenterError({ code: 'invalid', message }, { cause: error });
  }
}
