import '../../features/access/access.css';
import { useNavigate } from '@tanstack/react-router';
import { center, queries } from '../../data/center.js';
import { NarrowTitle } from '../../parts/narrow-title.js';
import { useTexts } from '../../texts/texts.js';
import { AdministratorForm } from './administrator-form.js';
import { useLinkSecret } from './link-secret.js';

/** The page of the one-time link. Its secret allows to choose the password of root in a store without users. */
export function FirstAdministratorPage() {
  const { say } = useTexts();
  const navigate = useNavigate();
  const link = useLinkSecret();
  const create = async (password: string): Promise<void> => {
    await center().createAdministrator({ password, ...(link === undefined ? {} : { link }) });
    // The user exists now, whatever happens to this login. Without a session the next page asks for one.
    await center()
      .logIn({ name: 'root', password })
      .catch(() => undefined);
    await queries.resetQueries();
    await navigate({ to: '/', replace: true });
  };
  return (
    <main className="narrow">
      <NarrowTitle title={say('administratorTitle')} text={say('linkText')} />
      {link === undefined ? (
        <p className="notice" role="alert">
          {say('linkIncomplete')}
        </p>
      ) : (
        <AdministratorForm create={create} autoFocus />
      )}
    </main>
  );
}
