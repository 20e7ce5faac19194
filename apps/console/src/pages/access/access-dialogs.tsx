import { useTexts } from '../../texts/texts.js';
import { AddUser } from '../../features/users/user-dialogs.js';
import { useAccessSearch } from './access-search.js';
import { ChooseApp } from './choose-app.js';
import { type AppInEnv } from '../../features/access/program-groups.js';
import { RemoveToken } from '../../features/access/remove-token.js';
import { userNameOf } from '../../parts/shell-commands.js';
import { TokenDialog } from '../../features/access/token-dialog.js';

/** The dialog that the address names. */
export function AccessDialogs() {
  const { say } = useTexts();
  const {
    search: { token, user, remove },
    go,
  } = useAccessSearch();
  if (token === 'new') return <ChooseApp onClose={() => go({ token: undefined })} />;
  if (token !== undefined) {
    return <TokenDialog key={token} of={appOf(token)} onClose={() => go({ token: undefined })} />;
  }
  if (user !== undefined) {
    return (
      <AddUser
        name={userNameOf(user)}
        kind="keys"
        text={say('userText')}
        onClose={() => go({ user: undefined })}
      />
    );
  }
  if (remove === undefined) return null;
  return <RemoveToken key={remove} name={remove} onClose={() => go({ remove: undefined })} />;
}

/** Reads `shop@prod`. Names of environments contain no `@`. */
function appOf(text: string): AppInEnv {
  const at = text.lastIndexOf('@');
  return { app: text.slice(0, Math.max(0, at)), env: text.slice(at + 1) };
}
