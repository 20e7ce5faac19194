import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decodeText } from '@conclave/config-model';
import { UsageError } from './exit-codes.js';
import { type Terminal } from './terminal.js';

export interface EditorInput {
  readonly text: string;
  /** The file extension, by which editors choose their syntax highlighting. */
  readonly extension: string;
}

/**
 * Opens a text in the user's editor and passes the result to `save`. A changed file is deleted only after `save`
 * has succeeded, so no failure loses what the user typed.
 *
 * @returns undefined (resolves) when the text was not changed.
 */
export async function editAndSave<T>(
  terminal: Pick<Terminal, 'environment' | 'tell'>,
  { text, extension }: EditorInput,
  save: (edited: string) => Promise<T>,
): Promise<T | undefined> {
  const editor = terminal.environment['VISUAL'] || terminal.environment['EDITOR'] || 'vi';
  const folder = mkdtempSync(join(tmpdir(), 'conclave-edit-'));
  const file = join(folder, `draft.${extension}`);
  let isUnsaved = false;
  try {
    writeFileSync(file, text, { mode: 0o600 });
    // The variable may contain arguments, as in `code --wait`. The path is a parameter, so the shell never parses it.
    const { status } = spawnSync('/bin/sh', ['-c', `${editor} "$1"`, 'sh', file], { stdio: 'inherit' });
    const edited = readFileSync(file);
    isUnsaved = !edited.equals(Buffer.from(text));
    if (status !== 0) {
      throw new UsageError(
        `the editor '${editor}' failed; the draft was not changed; check VISUAL and EDITOR`,
      );
    }
    const saved = isUnsaved ? await save(decodeText(edited)) : undefined;
    isUnsaved = false;
    return saved;
  } finally {
    if (isUnsaved) terminal.tell(`your unsaved text is in ${file}`);
    else rmSync(folder, { recursive: true, force: true });
  }
}
