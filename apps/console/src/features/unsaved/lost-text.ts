import { ConfigModelError, type DocumentText, mergeDrafts, valuesOf } from '@conclave/config-model';

/** Notices when another save drops a user's comments or invalid text. They have no path, so `OwnEdits` cannot. */
export class LostTextCheck {
  private readonly typed = new Set<string>();

  /** @param loaded the text that came from the center. The user has typed whatever differs from it. */
  constructor(private loaded: string) {}

  /** Records that the user's text is now based on the next text from the center. */
  advance(own: DocumentText, next: string): void {
    const known = new Set(partsOf(this.loaded));
    for (const part of pathlessParts(own)) if (!known.has(part)) this.typed.add(part);
    this.loaded = next;
  }

  /** Like {@link advance}, and reports whether the next text lacks a part that the user has typed into the saved one. */
  isLostIn(saved: DocumentText, next: string): boolean {
    this.advance(saved, next);
    const kept = new Set(partsOf(next));
    return pathlessParts(saved).some((part) => this.typed.has(part) && !kept.has(part));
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

/** The comments of a valid document, and also the lines of an invalid one. */
function pathlessParts(text: DocumentText): readonly string[] {
  if (text.format === 'text') return [];
  return valuesOf(text) === undefined ? partsOf(text.content) : commentsOf(text.content);
}

function partsOf(text: string): readonly string[] {
  return [...linesOf(text), ...commentsOf(text)];
}

/** Each line begins with the number of its occurrence, because a user can type a line that the text already has. */
function linesOf(text: string): readonly string[] {
  const counts = new Map<string, number>();
  return (text.match(/^.*\S/gm) ?? []).map((line) => {
    const count = (counts.get(line) ?? 0) + 1;
    counts.set(line, count);
    return `${count} ${line}`;
  });
}

function commentsOf(text: string): readonly string[] {
  return text.match(/(?<=^|\s)#.*/gm) ?? [];
}
