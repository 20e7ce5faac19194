import './value-field.css';
import { type ComponentProps, type KeyboardEvent, type ReactElement, useId } from 'react';
import { useTexts } from '../texts/texts.js';

interface ValueFieldProps extends Omit<ComponentProps<'textarea'>, 'value' | 'onChange' | 'onKeyDown'> {
  readonly text: string;
  readonly setText: (text: string) => void;
  readonly onEnter: (field: HTMLTextAreaElement) => void;
  readonly onEscape?: () => void;
}

const rowsMax = 12;

/** A field for one value. Unlike an `<input>`, it keeps line breaks. Shift+Enter adds one. */
export function ValueField({ text, setText, onEnter, onEscape, ...area }: ValueFieldProps): ReactElement {
  const { say } = useTexts();
  const hint = useId();
  const rows = text.split(/\r\n?|\n/, rowsMax).length;
  const onKeyDown = (event: KeyboardEvent<HTMLTextAreaElement>): void => {
    // An input method uses both keys itself. Safari ends the composition before it reports the key, with the code 229.
    if (event.nativeEvent.isComposing || event.keyCode === 229) return;
    const isEnter = event.key === 'Enter' && !event.shiftKey;
    if (!isEnter && (event.key !== 'Escape' || onEscape === undefined)) return;
    // Otherwise the same Enter would also press the button that gets the focus.
    event.preventDefault();
    if (isEnter) onEnter(event.currentTarget);
    else onEscape?.();
  };
  return (
    <div className="value-field grow">
      <textarea
        className="field mono"
        rows={rows}
        spellCheck={false}
        autoCapitalize="off"
        aria-describedby={rows > 1 ? hint : undefined}
        {...area}
        value={text}
        onChange={({ target }) => setText(target.value)}
        onKeyDown={onKeyDown}
      />
      {rows > 1 && (
        <div id={hint} className="small dim">
          {say('lineBreakHint')}
        </div>
      )}
    </div>
  );
}
