import { type ReactNode, useState } from 'react';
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
  const copy = (): void => {
    // Browsers provide the clipboard only in a secure context. Otherwise the user can select the text.
    void navigator.clipboard?.writeText(text).then(() => setIsCopied(true));
  };
  return (
    <div style={{ position: 'relative', marginTop: 8 }}>
      <pre className="snippet">{children}</pre>
      <button
        type="button"
        className="button"
        style={{ position: 'absolute', top: 8, right: 8, height: 26 }}
        onClick={copy}
      >
        {say(isCopied ? 'copied' : 'copy')}
      </button>
    </div>
  );
}
