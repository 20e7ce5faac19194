import { type Given, type Notice, type Source } from './given.js';

/** Lets an image or a start script choose a retention that flags, variables and config files override. */
export const defaultRetentionVariable = 'CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION';

/** Applies the default retention unless another source sets one. Returns a warning when there is none. */
export function applyDefaultRetention({ given }: Source, text = ''): Notice[] {
  if (given.has('autoCompactionRetention')) return [];
  // The default is a duration, which has no meaning in revision mode.
  if (text !== '' && given.get('autoCompactionMode')?.text !== 'revision') {
    const entry: Given = { option: 'autoCompactionRetention', subject: defaultRetentionVariable, text };
    given.set(entry.option, entry);
    return [];
  }
  return [
    {
      level: 'warn',
      text:
        'auto-compaction is disabled: every write and lock adds a revision until the store is full. ' +
        'Set --auto-compaction-retention, for example to 1h, or to 0 if a client such as Kubernetes compacts the store.',
    },
  ];
}
