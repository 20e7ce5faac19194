import { type AppToken } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { center, queries, read } from '../../data/center.js';
import { type Consequences, DestructiveDialog } from '../../parts/destructive-dialog.js';
import { useTexts } from '../../texts/texts.js';

/** Confirms that a token is revoked. Unless it is known to be unused, the user must type the name of its app. */
export function RemoveToken({
  name,
  onClose,
}: {
  readonly name: string;
  readonly onClose: () => void;
}): ReactElement {
  const { say } = useTexts();
  const describe = (tokens: readonly AppToken[]): Consequences => {
    const token = tokens.find((each) => each.name === name);
    if (token === undefined) return { text: <p>{say('removeGone')}</p>, isObsolete: true };
    const { app, clients, isUsageUnknown = false } = token;
    if (clients > 0) return { text: <p>{say('removeUsed', { count: clients })}</p>, nameToType: app };
    if (isUsageUnknown) return { text: <p>{say('removeUsageUnknown')}</p>, nameToType: app };
    return { text: <p>{say('removeUnused')}</p> };
  };
  const revoke = async (): Promise<void> => {
    await center().deleteAppToken(name);
    await queries.invalidateQueries({ queryKey: ['tokens'] });
  };
  return (
    <DestructiveDialog
      title={say('removeTitle', { name })}
      action={say('takeAway')}
      facts={read.appTokens()}
      describe={describe}
      run={revoke}
      onClose={onClose}
    />
  );
}
