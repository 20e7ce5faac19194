import {
  type ImportChoice,
  type ImportPlan,
  type ImportSource,
  type ListedFile,
} from '@conclave/center-api/archive';
import { useReasonText } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';

export type Preview = ImportPlan & Pick<ImportSource, 'skipped' | 'notices'>;

interface PreviewProps extends Preview {
  readonly env: string;
  readonly onChoose: (choice: ImportChoice) => void;
}

/** Lists every file with its result. Rejected files come first, because they need action. */
export function ImportPreview({
  documents,
  rejected,
  skipped,
  notices,
  env: pageEnv,
  onChoose,
}: PreviewProps) {
  const { say } = useTexts();
  const reasonText = useReasonText();
  const isEmpty = documents.length + rejected.length === 0;
  const offered = new Set(rejected.flatMap(({ choices = [] }) => choices));
  return (
    <>
      {(isEmpty || rejected.length > 0) && (
        <div className="notice bad row" style={{ flexWrap: 'wrap' }} role="alert">
          <span className="grow">
            {isEmpty ? say('importEmpty') : say('importRejected', { count: rejected.length })}
          </span>
          {[...offered].map((choice) => (
            <button key={choice} type="button" className="button" onClick={() => onChoose(choice)}>
              {say(`importChoice_${choice}`, { env: pageEnv })}
            </button>
          ))}
        </div>
      )}
      {notices.map((notice) => (
        <p key={notice} className="small dim">
          {notice}
        </p>
      ))}
      <div className="sheet scroller" style={{ margin: '12px 0', maxHeight: '45vh' }} tabIndex={0}>
        <table style={{ minWidth: 560 }}>
          <thead>
            <tr>
              <th style={{ width: 112 }}>{say('importResult')}</th>
              <th style={{ width: 96 }}>{say('importEnv')}</th>
              <th style={{ width: '35%' }}>{say('importName')}</th>
              <th>{say('importDetails')}</th>
            </tr>
          </thead>
          <tbody style={{ overflowWrap: 'anywhere' }}>
            {rejected.map((each) => (
              <FileRow key={each.file} {...each} result="rejected" />
            ))}
            {documents.map(({ file, env, app, namespace, outcome, notices: details }) => (
              <tr key={file}>
                <td>{say(`import_${outcome}`)}</td>
                <td className="dim">{env}</td>
                <td className="mono">
                  {app} / {namespace}
                </td>
                <td className="small dim">{details.map(reasonText).join('; ')}</td>
              </tr>
            ))}
            {skipped.map((each) => (
              <FileRow key={each.file} {...each} result="skipped" />
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}

function FileRow({ file, reason, result }: ListedFile & { readonly result: 'rejected' | 'skipped' }) {
  const { say } = useTexts();
  const reasonText = useReasonText();
  return (
    <tr>
      <td style={{ color: result === 'rejected' ? 'var(--bad)' : undefined }}>{say(`import_${result}`)}</td>
      <td />
      <td className="mono">{file}</td>
      <td className="small dim">{reasonText(reason)}</td>
    </tr>
  );
}
