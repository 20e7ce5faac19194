import { type DraftDocument, type NamespaceName } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { type ReactElement, useState } from 'react';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Ask } from '../../parts/ask.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

interface DiscardProps {
  readonly name: NamespaceName;
  readonly draft: DraftDocument;
}

export function DiscardButton({ name, draft }: DiscardProps): ReactElement {
  const { say } = useTexts();
  // The dialog keeps the revision, so that a colleague's edit in the meantime causes a conflict instead of being lost.
  const [seen, setSeen] = useState<string>();
  const discarding = useWrite({
    mutationFn: (revision: string) => center().discardDraft(name, revision),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['config'] }),
  });
  const close = (): void => {
    setSeen(undefined);
    discarding.reset();
  };
  return (
    <>
      <WriteButton
        className="button quiet small"
        needs={{ role: 'editor', scope: name }}
        onClick={() => setSeen(draft.revision)}
      >
        {say('discard')}
      </WriteButton>
      {seen !== undefined && (
        <Ask title={say('discardTitle', { name: refText(name) })} onClose={close}>
          <p className="dim">{say('discardText')}</p>
          <Failure error={discarding.error} />
          <div className="row" style={{ marginTop: 16 }}>
            <button type="button" className="button" onClick={close}>
              {say('cancel')}
            </button>
            <WriteButton
              className="button danger"
              disabled={discarding.isPending}
              onClick={() => discarding.mutate(seen)}
            >
              {say('discard')}
            </WriteButton>
          </div>
        </Ask>
      )}
    </>
  );
}
