import { type ReactNode, useRef, useState } from 'react';
import { useTexts } from '../texts/texts.js';

/** A text with a button that copies it. */
export function Copyable({
  text,
  children = text,
}: {
  readonly text: string;
  readonly children?: ReactNode;
}) {
  const { say } = useTexts();
  const [isCopied, setIsCopied] = useState(false);
  const snippet = useRef<HTMLPreElement>(null);
  return (
    <div style={{ position: 'relative', marginTop: 8 }}>
      <pre ref={snippet} className="snippet">
        {children}
      </pre>
      <button
        type="button"
        className="button"
        style={{ position: 'absolute', top: 8, right: 8, height: 26 }}
        onClick={() => void copy(text, snippet.current).then(setIsCopied)}
      >
        {say(isCopied ? 'copied' : 'copy')}
      </button>
    </div>
  );
}

/** Returns whether the text was copied. If not, it stays selected, so that the user can copy it with the keyboard. */
async function copy(text: string, element: HTMLElement | null): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Plain HTTP has no clipboard API, and a browser policy may deny it elsewhere.
    if (element === null) return false;
    getSelection()?.selectAllChildren(element);
    return document.execCommand('copy');
  }
}
