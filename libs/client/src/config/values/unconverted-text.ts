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

/** The violations of a value that replaces an earlier one: the texts that the earlier one did not hold. */
export function newlyUnconverted(value: object, earlier: object): readonly string[] {
  const known = unconvertedIn(earlier);
  return unconvertedIn(value)
    .filter(({ path, text }) => !known.some((other) => other.path === path && other.text === text))
    .map(({ message }) => message);
}

/** Undefined if the value holds no such text. */
export function unconvertedNotice(className: string, value: object): string | undefined {
  const paths = [...new Set(unconvertedIn(value).map(({ path }) => `'${path}'`))].join(', ');
  return paths === ''
    ? undefined
    : `${className} holds the text of ${paths}, which does not convert to the declared type; correct the value`;
}

export function unconvertedIn(value: object): readonly UnconvertedText[] {
  return byValue.get(value) ?? [];
}
