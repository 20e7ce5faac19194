import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { editAndSave } from './editor.js';

let folder: string;
let notices: string[];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'editor $HOME; '));
  notices = [];
  vi.stubEnv('TMPDIR', folder);
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

/** The editor writes only to a file named like a draft, so wrong arguments cannot make it damage another file. */
function edit(commands: string, save = (text: string) => Promise.resolve(text)) {
  const script = join(folder, 'editor.sh');
  writeFileSync(script, `case "$2" in */draft.yaml) ${commands} ;; *) exit 9 ;; esac`);
  const environment = { VISUAL: '', EDITOR: `sh '${script}' --wait` };
  const terminal = { environment, tell: (line: string) => void notices.push(line) };
  return editAndSave(terminal, { text: 'a: 1\n', extension: 'yaml' }, save);
}

const keptText = () => readFileSync(notices.join().replace('your unsaved text is in ', ''), 'latin1');

it('gives the editor its own arguments and the draft, and deletes the file once it is saved', async () => {
  const [option, file = '', ...rest] = (await edit(`printf '%s\\n' "$@" > "$2"`))?.trim().split('\n') ?? [];
  expect([option, file.startsWith(folder), rest]).toEqual(['--wait', true, []]);
  expect(existsSync(file)).toBe(false);
});

it('saves nothing when the text is unchanged', async () => {
  expect(await edit('true')).toBeUndefined();
  expect(readdirSync(folder)).toEqual(['editor.sh']);
});

it('keeps the text when saving fails', async () => {
  await expect(edit('echo b: 2 >> "$2"', () => Promise.reject(new Error('conflict')))).rejects.toThrow(
    'conflict',
  );
  expect(keptText()).toBe('a: 1\nb: 2\n');
});

it('keeps the text when the editor fails', async () => {
  await expect(edit('echo b: 2 > "$2"; exit 1')).rejects.toThrow('the draft was not changed');
  expect(keptText()).toBe('b: 2\n');
});

it('keeps a text in another encoding instead of saving replacement characters', async () => {
  await expect(edit(`printf 'b: \\344x' > "$2"`)).rejects.toThrow('UTF-8');
  expect(keptText()).toBe('b: äx');
});
