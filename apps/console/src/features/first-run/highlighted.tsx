import { classHighlighter, highlightCode } from '@lezer/highlight';
import { parser } from '@lezer/javascript';
import { type ReactNode } from 'react';

const typescript = parser.configure({ dialect: 'ts' });

/** TypeScript with syntax highlighting. The text of the result equals `code`. */
export default function Highlighted({ code }: { readonly code: string }) {
  const tokens: ReactNode[] = [];
  const addToken = (text: string, classes: string): void => {
    tokens.push(
      classes === '' ? (
        text
      ) : (
        <span key={tokens.length} className={classes}>
          {text}
        </span>
      ),
    );
  };
  highlightCode(code, typescript.parse(code), classHighlighter, addToken, () => tokens.push('\n'));
  return <code>{tokens}</code>;
}
