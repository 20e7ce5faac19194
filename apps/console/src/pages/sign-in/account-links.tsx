import { type AccountLink, type UserKind, userKind } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { center, read } from '../../data/center.js';
import { TextField } from '../../parts/text-field.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { FormDialog } from '../../parts/form-dialog.js';
import { useFields } from './use-fields.js';

export function AccountLinks({ links }: { readonly links: readonly AccountLink[] }): ReactElement {
  const { say } = useTexts();
  const [isAdding, setIsAdding] = useState(false);
  const [removed, setRemoved] = useState<AccountLink>();
  return (
    <section className="panel" aria-label={say('accountLinks')}>
      <div className="head row">
        <h2 className="grow">{say('accountLinks')}</h2>
        <WriteButton className="button" onClick={() => setIsAdding(true)}>
          {say('accountLink')}
        </WriteButton>
      </div>
      <ul className="list">
        <li className="dim">{say('accountLinksText')}</li>
        {links.map((link) => (
          <li key={link.account}>
            <span className="grow mono">
              {link.account} → {link.person}
            </span>
            <WriteButton className="button" onClick={() => setRemoved(link)}>
              {say('accountUnlink')}
            </WriteButton>
          </li>
        ))}
      </ul>
      {isAdding && <AddLink onClose={() => setIsAdding(false)} />}
      {removed !== undefined && (
        <FormDialog
          title={say('accountUnlinkTitle', { name: removed.account })}
          text={say('accountUnlinkText', { name: removed.person })}
          action={say('accountUnlink')}
          queryKey="sign-in"
          run={() => center().signIn.unlink(removed.account)}
          onClose={() => setRemoved(undefined)}
        />
      )}
    </section>
  );
}

function AddLink({ onClose }: { readonly onClose: () => void }): ReactElement {
  const { say } = useTexts();
  const [link, field] = useFields({ account: '', person: '' });
  const { data: users = [] } = useQuery(read.users());
  const namesOf = (kind: UserKind): readonly string[] =>
    users.map(({ name }) => name).filter((name) => userKind(name) === kind);
  return (
    <FormDialog
      title={say('accountLink')}
      action={say('accountLink')}
      queryKey="sign-in"
      run={() => center().signIn.link(link)}
      onClose={onClose}
    >
      <TextField
        label={say('accountName')}
        hint={say('accountNameHint')}
        suggestions={namesOf('password')}
        required
        {...field('account')}
      />
      <TextField
        label={say('accountPerson')}
        hint={say('accountPersonHint')}
        suggestions={namesOf('person')}
        required
        {...field('person')}
      />
    </FormDialog>
  );
}
