import { type DocumentFormat, documentFormats, parseReleased, renderDocument } from '@conclave/config-model';
import { useTexts } from '../../texts/texts.js';

/** Selects another format for the draft. A text document has no values, so it keeps its format. */
export function FormatChoice({
  format,
  choose,
}: {
  readonly format: DocumentFormat;
  readonly choose: (format: DocumentFormat) => void;
}) {
  const { say } = useTexts();
  return (
    <section className="panel">
      <h2>{say('format')}</h2>
      <div className="body row">
        <select
          className="field"
          aria-label={say('format')}
          value={format}
          disabled={format === 'text'}
          onChange={({ target }) => choose(target.value as DocumentFormat)}
        >
          {documentFormats.map((each) => (
            <option key={each} disabled={each === 'text'}>
              {each}
            </option>
          ))}
        </select>
        <span className="dim">{say('formatText')}</span>
      </div>
    </section>
  );
}

/** Converts a document into another format. @throws ConfigModelError for a document that cannot be parsed. */
export function converted(from: DocumentFormat, content: string, to: DocumentFormat): string {
  const { values, tree } = parseReleased(from, content).document;
  return values.size === 0 ? '' : renderDocument(to, values, tree);
}
