import { WriteButton } from '../../parts/write-button.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';

interface EncryptedNoticeProps {
  readonly paths: readonly string[] | undefined;
  /** Repeats the write without encryption. */
  readonly storeCleartext?: () => void;
}

/** Reports the plain values that the center encrypted because they replace secrets. */
export function EncryptedNotice({ paths = [], storeCleartext }: EncryptedNoticeProps) {
  const { say } = useTexts();
  if (paths.length === 0) return null;
  return (
    <div className="notice row" role="status">
      <span className="grow">{say('secretsEncrypted', { paths: pathsText(paths, say) })}</span>
      {storeCleartext !== undefined && (
        <WriteButton className="button" onClick={storeCleartext}>
          {say('secretsStoreCleartext')}
        </WriteButton>
      )}
    </div>
  );
}
