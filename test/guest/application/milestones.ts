// The parts of the application wait for each other here, so that no result depends on timing.
import { EventEmitter, once } from 'node:events';

type Milestone =
  | 'migration called'
  | 'background work locked'
  | 'background work may end'
  | 'last request received'
  | 'server closing'
  | 'last job received'
  | 'queue polled'
  | 'queue closing'
  | 'elected'
  | `${string} job ended`;

const events = new EventEmitter();
const passed = new Set<Milestone>();

export function reach(milestone: Milestone): void {
  passed.add(milestone);
  events.emit(milestone);
}

export async function reached(milestone: Milestone): Promise<void> {
  if (!passed.has(milestone)) await once(events, milestone);
}
