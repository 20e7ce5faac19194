import { type ReactElement } from 'react';
import { Copyable } from '../../parts/copyable.js';
import { NarrowTitle } from '../../parts/narrow-title.js';
import { useTexts } from '../../texts/texts.js';

/** Replaces the login form while a store requires authentication, but has no user who could log in. */
export function NoUsersPage(): ReactElement {
  const { say } = useTexts();
  return (
    <main className="narrow login">
      <NarrowTitle title={say('loginNoUsersTitle')} text={say('loginNoUsersText')} />
      <Copyable text="first-administrator" />
    </main>
  );
}
