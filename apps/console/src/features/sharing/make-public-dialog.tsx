import { type ReactElement } from 'react';
import { Ask } from '../../parts/ask.js';
import { useTexts } from '../../texts/texts.js';

/** Visibility applies to all environments, and values that were read cannot be made private again. */
export function MakePublicDialog({
  name: { app, namespace },
  confirm,
  onClose,
}: {
  readonly name: Readonly<Record<'app' | 'namespace', string>>;
  readonly confirm: () => void;
  readonly onClose: () => void;
}): ReactElement {
  const { say } = useTexts();
  const accept = (): void => {
    confirm();
    onClose();
  };
  return (
    <Ask title={say('makePublicTitle', { name: `${app} / ${namespace}` })} onClose={onClose}>
      <p>{say('makePublicHint')}</p>
      <p>{say('sharedHistory')}</p>
      <div className="row" style={{ marginTop: 16 }}>
        <button type="button" className="button" onClick={onClose}>
          {say('cancel')}
        </button>
        <button type="button" className="button primary" onClick={accept}>
          {say('makePublic')}
        </button>
      </div>
    </Ask>
  );
}
