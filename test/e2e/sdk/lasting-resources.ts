import { setImmediate as nextTurn } from 'node:timers/promises';

/** Immediates that follow each other for more turns than this are a loop, which keeps the process running. */
const turnsMax = 100;

/**
 * Lists the resources that keep this process running. A message can arrive in any turn and schedule an immediate,
 * so this takes the list in the first turn that has none.
 */
export async function lastingResources(): Promise<string[]> {
  for (let turn = 0; turn < turnsMax && process.getActiveResourcesInfo().includes('Immediate'); turn += 1)
    await nextTurn();
  return process.getActiveResourcesInfo();
}
