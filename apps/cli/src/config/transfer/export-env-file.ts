import { writeFile } from 'node:fs/promises';
import { type EnvFileExport, readEnvExport } from '@conclave/center-api/archive';
import { UsageError } from '../../exit-codes.js';
import { visible } from '../../table.js';
import { type ConfigSession } from '../base/session.js';
import { namespaceOf } from '../base/words.js';

/** `conclave config export --format dotenv`: writes the current release of one namespace as a `.env` file. */
export async function exportEnvFile(
  session: ConfigSession,
  file: string,
  ref: string | undefined,
  effective: boolean,
): Promise<void> {
  if (ref?.includes('/') !== true)
    throw new UsageError('a .env file holds one namespace; name it, as in `export .env shop/env`');
  const exported = await readEnvExport(session.center, namespaceOf(ref, session.env), { effective });
  if (file !== '-') await createFile(file, exported.content);
  for (const notice of noticesOf(ref, exported, effective)) session.terminal.tell(visible(notice));
  if (file === '-') session.showDocument(exported, exported.content.replace(/\n$/, ''));
  else session.show([file], () => [visible(`exported ${ref} to ${file}`)]);
}

/** An existing `.env` file may be the only plain copy of its secrets, so it is never replaced. */
async function createFile(file: string, content: string): Promise<void> {
  await writeFile(file, content, { flag: 'wx', mode: 0o600 }).catch((error: NodeJS.ErrnoException) => {
    const problem = error.code === 'EEXIST' ? `${file} already exists` : error.message;
    throw new UsageError(visible(`${problem}; nothing was exported; choose another file, or - for stdout`));
  });
}

function noticesOf(ref: string, exported: EnvFileExport, effective: boolean): readonly string[] {
  const { hasDraft, missingBases, secrets } = exported;
  const reason = effective ? 'you do not have permission to view it' : 'add --effective to include them';
  return [
    ...(hasDraft ? [`not exported: the unreleased draft of ${ref}`] : []),
    ...missingBases.map((base) => `not exported: the values inherited from ${base}; ${reason}`),
    ...(secrets.length === 0 ? [] : [`note: secrets stay encrypted: ${secrets.join(', ')}`]),
  ];
}
