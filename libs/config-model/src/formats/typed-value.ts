import { LimitError } from '../limits.js';
import { type ConfigValue } from '../value.js';
import { parseDocument } from './document.js';

/**
 * Interprets the text that a user typed for one value: as JSON if possible, else as text. A number that would
 * be shown differently than it was typed (`1.10`, `1e5`, too many digits) stays text, because it is probably
 * a version or a code.
 */
export function typedValue(text: string): ConfigValue {
  try {
    const value = JSON.parse(text) as ConfigValue;
    if (typeof value === 'number' && String(value) !== text.trim()) return text;
    return parseDocument('json', `{"value":${text}}`).tree['value'] ?? null;
  } catch (error) {
    // JSON that is nested too deeply stays JSON, so that the edit is rejected instead of storing a string.
    return error instanceof LimitError ? (JSON.parse(text) as ConfigValue) : text;
  }
}
