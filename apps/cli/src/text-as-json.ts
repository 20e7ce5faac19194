import { exitCodes } from './exit-codes.js';
import { reportFailure } from './failure-report.js';
import { type Terminal } from './terminal.js';

interface TextStream {
  write(text: string): unknown;
}

export type TextCommand = (streams: { stdout: TextStream; stderr: TextStream }) => Promise<number>;

/** `--json` for the commands of apps/server, whose output is instructions. Returns the exit code. */
export async function runTextAsJson(terminal: Terminal, run: TextCommand): Promise<number> {
  const written = { stdout: '', stderr: '' };
  const exitCode = await run({
    stdout: { write: (text) => (written.stdout += text) },
    stderr: { write: (text) => (written.stderr += text) },
  });
  const lines = written.stderr === '' ? [] : written.stderr.trimEnd().split('\n');
  if (written.stdout !== '') terminal.print(JSON.stringify({ message: written.stdout.trimEnd() }));
  if (exitCode !== exitCodes.done) return reportFailure(terminal, true, { lines, exitCode });
  for (const line of lines) terminal.tell(line);
  return exitCode;
}
