import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { useAccessSearch } from './access-search.js';
import { productOf, type ProgramGroup } from '../../features/access/program-groups.js';

/**
 * Opens the dialog that gives an app a token, or shows how to make a user for another program. Nothing is shown for
 * programs that need neither.
 */
export function GiveLogin({
  group: { id, of, clients, withoutLogin, lacksRight },
}: {
  readonly group: ProgramGroup;
}) {
  const { say } = useTexts();
  const { go } = useAccessSearch();
  if (withoutLogin === 0 && !(lacksRight && of !== undefined)) return null;
  return (
    <WriteButton
      className="button small-button"
      onClick={(event) => {
        // The line below the button would open its details.
        event.stopPropagation();
        go(of === undefined ? { user: clients[0] && productOf(clients[0]) } : { token: id });
      }}
    >
      {say(of === undefined ? 'makeUser' : withoutLogin === 0 ? 'giveAnother' : 'giveToken')}
    </WriteButton>
  );
}
