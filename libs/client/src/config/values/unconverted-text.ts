/** Text that a property holds although it is declared as a boolean or a number. */
export interface UnconvertedText {
  /** The path in the document. */
  readonly path: string;
  readonly text: string;
  /** The violation, which begins with the path and contains no secret. */
  readonly message: string;
}

const byValue = new WeakMap<object, readonly UnconvertedText[]>();

/**
 * Records such text for the value of a config class that is otherwise valid. It is a violation only in a release
 * that changes it, which the class cannot know.
 */
export function noteUnconverted(value: object, texts: readonly UnconvertedText[]): void {
  if (texts.length > 0) byValue.set(value, texts);
}

export function unconvertedIn(value: object): readonly UnconvertedText[] {
  return byValue.get(value) ?? [];
}
