import { expect, it } from 'vitest';
import { samplesIn } from '../docs/samples.js';
import { useFixture } from './behavior-fixture.js';
import { SampleTerminal } from './sample-terminal.js';

const fixture = useFixture({ isLazy: true });

async function run(commands: string, output?: string): Promise<string> {
  const shown = output === undefined ? '' : `~~~text\n${output}\n~~~\n`;
  const [sample] = await samplesIn('page.md', `~~~sh\n${commands}\n~~~\n${shown}`);
  return new SampleTerminal(fixture).run(sample);
}

it('runs commands with quotes, variables and comments, and compares their output', async () => {
  const commands = 'export KEY=greeting\nconclave put $KEY "hello there" # a comment\nconclave get $KEY';
  expect(await run(commands, '…\nhello …')).toBe('OK\ngreeting\nhello there\n');
});

it('fails for other output, another exit code, or a line that it cannot run', async () => {
  await expect(run('conclave put a b', 'done')).rejects.toThrow('page.md:1 shows other output');
  await expect(run('conclave put a b\nconclave put a c', 'OK')).rejects.toThrow('shows other output');
  await expect(run('conclave put a b # exits with 5')).rejects.toThrow('page.md:1: conclave put a b');
  await expect(run('conclave get a > file')).rejects.toThrow('needs a shell');
  await expect(run('node server.js')).rejects.toThrow('is not a conclave command');
});
