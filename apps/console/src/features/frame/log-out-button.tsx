import { type ReactElement } from 'react';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { discardUnsavedInput } from '../unsaved/unsaved-drafts.js';
import { useDiscardQuestion } from '../unsaved/use-discard-question.js';

export function LogOutButton(): ReactElement {
  const { say } = useTexts();
  const { mutate, error, isPending } = useWrite({
    mutationFn: logOut,
    onSuccess: () => {
      discardUnsavedInput();
      return queries.resetQueries();
    },
  });
  const { start, question } = useDiscardQuestion(say('unsavedLogOut'), () => mutate());
  return (
    <>
      <Failure error={error} />
      {question}
      <button type="button" className="button" disabled={isPending} onClick={start}>
        {say(isPending ? 'loggingOut' : 'logOut')}
      </button>
    </>
  );
}

/** Without a quorum, the center cannot end the session, but it still removes the browser's cookie. */
async function logOut(): Promise<void> {
  try {
    await center().logOut();
  } catch (error) {
    if ((await center().session()).user !== undefined) throw error;
  }
}
