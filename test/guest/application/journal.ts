import { type JournalEntry } from '../protocol.js';

export function record(type: JournalEntry['type'], text: string): void {
  process.stdout.write(`${JSON.stringify({ type, text })}\n`);
}

/** Records the outcome of work. It never rejects, so that one fault does not hide the next. */
export async function track(
  name: string,
  work: () => Promise<unknown>,
  success: 'finished' | 'drained' = 'finished',
): Promise<void> {
  try {
    await work();
    record(success, name);
  } catch (error) {
    record('failed', `${name}: ${String(error)}`);
  }
}
