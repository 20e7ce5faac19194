import { ConfigModelError, type DocumentText, mergeDrafts, valuesOf } from '@conclave/config-model';

/** Notices when another save drops a user's comments or invalid text. They have no path, so `OwnEdits` cannot. */
export class LostTextCheck {
  private readonly ownComments = new Set<string>();

  /** @param loaded the text that came from the center. The user has typed whatever differs from it. */
  constructor(private loaded: string) {}

  /** Records that the user's text is now based on the next text from the center. */
  advance(own: string, next: string): void {
    const known = new Set(commentsOf(this.loaded));
    for (const comment of commentsOf(own)) if (!known.has(comment)) this.ownComments.add(comment);
    this.loaded = next;
  }

  /** Like {@link advance}, and reports whether the next text lacks a part of the saved one. */
  isLostIn(saved: DocumentText, next: string): boolean {
    const wasTyped = saved.content !== this.loaded;
    this.advance(saved.content, next);
    if (next === saved.content || saved.format === 'text') return false;
    if (wasTyped && valuesOf(saved) === undefined) return true;
    const kept = new Set(commentsOf(next));
    return commentsOf(saved.content).some((comment) => this.ownComments.has(comment) && !kept.has(comment));
  }
}

/** A lost text with the present values, or as it was if one of the two is invalid. */
export function restoredText(content: string, present: DocumentText): string {
  const lost = { format: present.format, content };
  try {
    return mergeDrafts(lost, lost, present).content;
  } catch (error) {
    if (error instanceof ConfigModelError) return content;
    throw error;
  }
}

function commentsOf(text: string): readonly string[] {
  return text.match(/(?<=^|\s)#.*/gm) ?? [];
}
