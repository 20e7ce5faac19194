import { type Source } from './given.js';

/** Lets an image or a start script choose a retention that flags, variables and config files override. */
export const defaultRetentionVariable = 'CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION';

/** Applies the default retention unless another source sets one. */
export function applyDefaultRetention({ given }: Source, text = ''): void {
  const option = 'autoCompactionRetention';
  // The default is a duration, which has no meaning in revision mode.
  if (text === '' || given.has(option) || given.get('autoCompactionMode')?.text === 'revision') return;
  given.set(option, { option, subject: defaultRetentionVariable, text });
}
