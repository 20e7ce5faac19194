import { describe, expect, it } from 'vitest';
import { type InteractiveTerminal } from '../../terminal.js';
import { readSecret } from './secret-commands.js';

const piped = (input: string | Buffer, path = 'p') =>
  readSecret(
    { isInputTerminal: false, readInput: () => Promise.resolve(Buffer.from(input)) } as InteractiveTerminal,
    path,
  );

describe('a secret from stdin', () => {
  it.each([
    ['echo', ' pass word \n', ' pass word '],
    ['a Windows file', '\uFEFFpäss\r\n', 'päss'],
    ['PowerShell', Buffer.from('\uFEFFpäss\r\n', 'utf16le'), 'päss'],
    ['a PEM file', '-----BEGIN\nabc\n-----END\n', '-----BEGIN\nabc\n-----END\n'],
  ])('is read as %s writes it', async (_source, input, value) => {
    expect(await piped(input)).toEqual({ path: 'p', value });
  });

  it('is rejected when it is empty, binary, or on the command line', async () => {
    await expect(piped('\n')).rejects.toThrow('is empty');
    await expect(piped(Buffer.from([0xc3, 0x28, 0xff]))).rejects.toThrow('base64');
    const error = await piped('', 'p=hunter2').catch(String);
    expect(error).toContain('reads the value from stdin');
    expect(error).not.toContain('hunter2');
  });
});
