import { type ConfigValue, typedValue } from '@conclave/config-model';

/** Formats a value for an input field: text without quotes, everything else as JSON. */
export function textOf(value: ConfigValue | undefined): string {
  if (value === undefined) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** Formats a value for reading. A string gets quotes if it would look like another value, such as `"1000"`. */
export function displayText(value: ConfigValue | undefined = ''): string {
  const isPlain =
    typeof value === 'string' && value !== '' && value === value.trim() && typedValue(value) === value;
  return isPlain ? value : JSON.stringify(value);
}

/**
 * Converts the input into a value of the same type as before. So text stays text, even if it looks like a
 * number.
 */
export function valueOf(text: string, before: ConfigValue | undefined): ConfigValue {
  return typeof before === 'string' ? text : typedValue(text);
}

/** A browser's field turns every line ending into `\n`. This restores those of the text that it was opened with. */
export function withLineEndingsOf(original: string, typed: string): string {
  const endings = original.match(/\r\n?|\n/g) ?? [];
  let at = 0;
  return typed.replace(/\n/g, () => endings[at++] ?? endings.at(-1) ?? '\n');
}
