import { type Actor } from '@conclave/config-model';
import { useTexts } from '../texts/texts.js';
import { exact } from '../texts/time.js';
import { initialsOf } from './author.js';
import { useAgo } from './use-time-text.js';

/** Shows how long ago something happened, with the exact time as a tooltip. */
export function When({ at }: { readonly at: number }) {
  const { language } = useTexts();
  const text = useAgo(at);
  return (
    <time dateTime={new Date(at).toISOString()} title={exact(at, language)}>
      {text}
    </time>
  );
}

/** Shows the initials of an author. */
export function Who({ by }: { readonly by: Actor }) {
  const { say } = useTexts();
  const title = by.verified ? by.name : say('unverified', { name: by.name });
  return (
    <span className="who" title={title} role="img" aria-label={by.name} data-letters={initialsOf(by.name)} />
  );
}
