import { type ReactElement, useMemo } from 'react';
import { Diff } from '../../parts/values.js';
import { WriteButton } from '../../parts/write-button.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { EncryptedNotice } from '../secrets/encrypted-notice.js';
import { SaveFailure } from '../secrets/secret-question.js';
import { isRetried } from '../unsaved/draft-connection.js';
import { WaitingNotice } from '../unsaved/save-status.js';
import { type TextEdits } from '../unsaved/text-edits.js';
import { type TextChoice } from '../unsaved/text-merge.js';
import { useEditorState } from '../unsaved/unsaved-drafts.js';

interface TextProps {
  readonly text: TextEdits;
}

/** Everything that the user has to know or decide about the saving of a text. */
export function TextProblems({ text }: TextProps): ReactElement {
  const { say } = useTexts();
  const problem = useEditorState(() => (text.state === 'saved' ? undefined : text.problem));
  const choice = useEditorState(() => text.choice);
  const lost = useEditorState(() => text.lost);
  const encrypted = useEditorState(() => text.encrypted);
  return (
    <>
      {lost !== undefined && <LostText text={text} />}
      {choice !== undefined && <CompetingText text={text} choice={choice} />}
      {isRetried(problem) ? (
        <WaitingNotice />
      ) : (
        <SaveFailure error={problem} answer={(answer) => text.saveWith(answer)} retry={() => text.saveNow()}>
          <button type="button" className="button" onClick={() => text.discardAll()}>
            {say('textDiscard')}
          </button>
        </SaveFailure>
      )}
      <EncryptedNotice paths={encrypted} storeCleartext={() => text.storeCleartext()} />
    </>
  );
}

function CompetingText({ text, choice }: TextProps & { readonly choice: TextChoice }): ReactElement {
  const { say } = useTexts();
  const { cause, paths, mine, theirs } = choice;
  const changes = useMemo(() => [{ path: '', before: theirs.content, after: mine.content }], [theirs, mine]);
  return (
    <section className="panel competing" aria-label={say('textCompeting')}>
      <h2>
        <span role="alert">{say('textCompeting')}</span>
      </h2>
      <div className="body">
        <p>{say(`textCompeting_${cause}`, { paths: pathsText(paths, say) })}</p>
        <div className="competing-diff" tabIndex={0}>
          <Diff name={say('textCompetingDiff')} changes={changes} />
        </div>
        <div className="row question">
          <WriteButton className="button" onClick={() => text.choose('mine')}>
            {say('rejectedSaveMine')}
          </WriteButton>
          <button type="button" className="button" onClick={() => text.choose('theirs')}>
            {say('competingAccept')}
          </button>
        </div>
      </div>
    </section>
  );
}

function LostText({ text }: TextProps): ReactElement {
  const { say } = useTexts();
  return (
    <div className="notice row question" role="alert">
      <span className="grow">{say('competingText')}</span>
      <button type="button" className="button" onClick={() => text.restoreLost()}>
        {say('competingRestoreText')}
      </button>
      <button type="button" className="button" onClick={() => text.dismissLost()}>
        {say('close')}
      </button>
    </div>
  );
}
