import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { variablesFromFiles } from './env-files.js';

function files(texts: Readonly<Record<string, string>>): (name: string) => string {
  const folder = mkdtempSync(join(tmpdir(), 'env-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text);
  return (name) => join(folder, name);
}

describe('the variables from the files of a start command', () => {
  it('are those that equal their line in any file of --env-file', () => {
    const path = files({ a: 'HOST=a\nPORT=1\nno assignment\nQUOTED="x y" # comment', b: 'HOST=b' });
    const execArgv = [`--env-file=${path('a')}`, '--env-file', path('b')];
    const env = { HOST: 'b', PORT: '2', QUOTED: 'x y', OTHER: 'c' };
    expect(variablesFromFiles({ execArgv, argv: [], env })).toEqual({ HOST: 'b', QUOTED: 'x y' });
  });

  it('are empty for a missing file and a folder', () => {
    const path = files({});
    const execArgv = [`--env-file-if-exists=${path('missing')}`, `--env-file=${path('')}`];
    expect(variablesFromFiles({ execArgv, argv: [], env: { HOST: 'a' } })).toEqual({});
  });

  it("include dotenv's file only if the command loads dotenv", () => {
    const path = files({ a: 'A=1', b: 'B=1' });
    const env = { A: '1', B: '1', DOTENV_CONFIG_PATH: path('a') };
    const execArgv = ['-r', 'dotenv/config'];
    const argv = ['node', 'main.js', `dotenv_config_path=${path('b')}`];
    const NODE_OPTIONS = execArgv.join(' ');
    expect(variablesFromFiles({ execArgv: [], argv, env })).toEqual({});
    expect(variablesFromFiles({ execArgv, argv, env })).toEqual({ B: '1' });
    expect(variablesFromFiles({ execArgv: [], argv: [], env: { ...env, NODE_OPTIONS } })).toEqual({ A: '1' });
  });
});
