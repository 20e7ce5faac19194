import { type ChangeEvent, type KeyboardEvent, useEffect, useEffectEvent, useState } from 'react';

/** The URL follows the field after this pause in typing. */
const pauseMs = 250;

/** The props of an `<input>`. */
export interface UrlTextField {
  readonly value: string;
  readonly onChange: (event: ChangeEvent<HTMLInputElement>) => void;
  readonly onCompositionStart: () => void;
  readonly onCompositionEnd: () => void;
  readonly onKeyDown: (event: KeyboardEvent) => void;
  readonly onBlur: () => void;
}

/**
 * Connects a text field to a parameter of the URL. The field keeps its own text, because a navigation is slow and
 * asynchronous, which would move the cursor and break input methods. A link or Back replaces that text.
 */
export function useUrlText(urlText: string, setUrlText: (text: string) => void): UrlTextField {
  const [text, setText] = useState(urlText);
  const [isComposing, setIsComposing] = useState(false);
  const [lastUrlText, setLastUrlText] = useState(urlText);
  /** The text that this field has sent to the URL. When it arrives there, the user may have typed more. */
  const [sent, setSent] = useState<string>();
  if (urlText !== lastUrlText) {
    setLastUrlText(urlText);
    setSent(undefined);
    if (urlText !== sent) setText(urlText);
  }
  const isUnsent = text !== (sent ?? urlText);
  const send = (): void => {
    if (!isUnsent) return;
    setSent(text);
    setUrlText(text);
  };
  const sendLater = useEffectEvent(send);
  useEffect(() => {
    if (!isUnsent || isComposing) return undefined;
    const timer = window.setTimeout(sendLater, pauseMs);
    return () => window.clearTimeout(timer);
  }, [text, isUnsent, isComposing]);
  return {
    value: text,
    onChange: ({ target }) => setText(target.value),
    onCompositionStart: () => setIsComposing(true),
    onCompositionEnd: () => setIsComposing(false),
    onKeyDown: ({ key }) => {
      if (key === 'Enter' && !isComposing) send();
    },
    // The URL must have the text before a click leaves the page, so that Back returns to it.
    onBlur: send,
  };
}
