import './secrets.css';
import { Ask } from '../../parts/ask.js';
import { Copyable } from '../../parts/copyable.js';
import { useTexts } from '../../texts/texts.js';

/** Shows a decrypted value or a key until the dialog closes. */
export function RevealedDialog({
  title,
  text,
  onClose,
}: {
  readonly title: string;
  readonly text: string;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  return (
    <Ask title={title} onClose={onClose}>
      <p className="dim">{say('secretRevealed')}</p>
      <Copyable text={text} />
      <div className="row secret-buttons">
        <button type="button" className="button" onClick={onClose}>
          {say('secretDone')}
        </button>
      </div>
    </Ask>
  );
}
