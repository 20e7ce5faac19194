import { type ReactElement, useState } from 'react';
import { useTexts } from '../../texts/texts.js';
import { useUnsavedInput } from './unsaved-drafts.js';
import { UnsavedLinks } from './unsaved-notice.js';

interface DiscardQuestion {
  /** Runs the action at once if everything is saved, and otherwise shows the question. */
  readonly start: () => void;
  readonly question: ReactElement | null;
}

/** Asks before an action that drops all unsaved input. @param label the button that confirms it. */
export function useDiscardQuestion(label: string, run: () => void): DiscardQuestion {
  const { say } = useTexts();
  const inputs = useUnsavedInput();
  const [isAsking, setIsAsking] = useState(false);
  const start = (): void => (inputs.length === 0 ? run() : setIsAsking(true));
  if (!isAsking || inputs.length === 0) return { start, question: null };
  const question = (
    <div className="notice" role="alert">
      {say('unsavedElsewhere')}
      <UnsavedLinks
        inputs={inputs}
        onClick={({ currentTarget }) => currentTarget.closest('dialog')?.close()}
      />
      <button type="button" className="button danger" style={{ marginTop: 8 }} onClick={run}>
        {label}
      </button>
    </div>
  );
  return { start, question };
}
