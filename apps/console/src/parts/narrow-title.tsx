import { useEffect } from 'react';
import { Brand, productName } from './brand.js';
import { useTexts } from '../texts/texts.js';

/** The heading of a page without the frame, which has to show the product and the language switch itself. */
export function NarrowTitle({ title, text }: { readonly title: string; readonly text: string }) {
  const { say, switchLanguage } = useTexts();
  useEffect(() => {
    document.title = `${title} · ${productName}`;
  }, [title]);
  return (
    <>
      <div className="masthead">
        <Brand />
        <button type="button" className="button quiet" onClick={switchLanguage}>
          {say('otherLanguage')}
        </button>
      </div>
      <div className="title">
        <div className="grow">
          <h1>{title}</h1>
          <p>{text}</p>
        </div>
      </div>
    </>
  );
}
