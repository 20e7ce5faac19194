import { type AppToken } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';

/** Advises replacing a token that lacks the permission for its app scope. */
export function MissingScopeNotice({ token }: { readonly token: AppToken }): ReactElement | null {
  const { say } = useTexts();
  if (token.needsUpgrade !== true) return null;
  return (
    <div className="body part">
      <p className="notice">{say('tokenLacksScopeText')}</p>
    </div>
  );
}
