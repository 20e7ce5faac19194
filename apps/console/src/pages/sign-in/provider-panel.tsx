import { type Provider } from '@conclave/center-api';
import { Fragment, type ReactElement, useState } from 'react';
import { center } from '../../data/center.js';
import { Copyable } from '../../parts/copyable.js';
import { TextField } from '../../parts/text-field.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { FormDialog } from '../../parts/form-dialog.js';
import { Checkbox } from './checkbox.js';
import { redirectUri } from '../../features/sign-in/code-flow.js';
import { RestrictionFields, useRestriction } from './restriction-fields.js';
import { useFields } from './use-fields.js';

interface Props {
  readonly provider: Provider | undefined;
}

export function ProviderPanel({ provider }: Props): ReactElement {
  const { say } = useTexts();
  const [opened, open] = useState<'configure' | 'remove'>();
  const close = (): void => open(undefined);
  return (
    <section className="panel" aria-label={say('ssoTitle')}>
      <div className="head row">
        <h2 className="grow">{say('ssoTitle')}</h2>
        <WriteButton className={provider ? 'button' : 'button primary'} onClick={() => open('configure')}>
          {say('ssoConfigure')}
        </WriteButton>
        {provider !== undefined && (
          <WriteButton className="button" onClick={() => open('remove')}>
            {say('usersRemove')}
          </WriteButton>
        )}
      </div>
      <div className="body">
        {provider === undefined ? <p>{say('ssoNone')}</p> : <ProviderFacts provider={provider} />}
        <div>
          <p className="dim">{say('ssoRedirect')}</p>
          <Copyable text={redirectUri} />
        </div>
      </div>
      {opened === 'configure' && <ConfigureProvider provider={provider} onClose={close} />}
      {opened === 'remove' && (
        <FormDialog
          title={say('ssoRemoveTitle')}
          text={say('ssoRemoveText')}
          action={say('usersRemove')}
          queryKey="sign-in"
          run={() => center().signIn.removeProvider()}
          onClose={close}
        />
      )}
    </section>
  );
}

function ProviderFacts({ provider }: { readonly provider: Provider }): ReactElement {
  const { say } = useTexts();
  const facts = [
    ['ssoLabel', provider.label],
    ['ssoIssuer', provider.issuer],
    ['ssoClientId', provider.clientId],
    ['ssoSecret', say(provider.hasClientSecret ? 'ssoSecretStored' : 'ssoSecretNone')],
    ['ssoGroupsClaim', provider.groupsClaim || '–'],
    ['ssoScopes', provider.scopes.join(' ')],
    ['ssoDomains', provider.allowedDomains?.join(say('comma')) || say('ssoAllowAll')],
    ['ssoGroups', provider.allowedGroups?.join(say('comma')) || say('ssoAllowAll')],
    ['ssoContact', provider.contact],
  ] as const;
  return (
    <dl className="sign-in-facts">
      {facts.map(([name, value]) => (
        <Fragment key={name}>
          <dt>{say(name)}</dt>
          <dd>{value}</dd>
        </Fragment>
      ))}
    </dl>
  );
}

function ConfigureProvider({ provider, onClose }: Props & { readonly onClose: () => void }): ReactElement {
  const { say } = useTexts();
  const { issuer = '', clientId = '', contact = '', label = '', groupsClaim = 'groups' } = provider ?? {};
  const stored = { issuer, clientId, contact, label, groupsClaim, scopes: provider?.scopes.join(' ') ?? '' };
  const [{ clientSecret, scopes, ...values }, field] = useFields({ ...stored, clientSecret: '' });
  const [wantsStored, setWantsStored] = useState(true);
  const restriction = useRestriction(provider);
  // The center sends a secret only to the issuer and client for which it was entered.
  const canKeep =
    provider?.hasClientSecret === true && values.issuer === issuer && values.clientId === clientId;
  const keepsSecret = canKeep && wantsStored;
  const save = (): Promise<unknown> =>
    center().signIn.configureProvider({
      ...values,
      ...restriction.changes,
      ...(!keepsSecret && { clientSecret }),
      ...(scopes !== '' && { scopes: scopes.split(/[\s,]+/).filter(Boolean) }),
    });
  return (
    <FormDialog
      title={say('ssoConfigure')}
      action={say('save')}
      queryKey="sign-in"
      run={save}
      onClose={onClose}
    >
      <TextField label={say('ssoIssuer')} type="url" required {...field('issuer')} />
      {provider && values.issuer !== issuer && <p className="notice">{say('ssoIssuerChanged')}</p>}
      <TextField label={say('ssoClientId')} required {...field('clientId')} />
      {provider && values.issuer === issuer && values.clientId !== clientId && (
        <p className="notice">{say('ssoClientIdChanged')}</p>
      )}
      {canKeep && <Checkbox label={say('ssoSecretKeep')} isChecked={wantsStored} set={setWantsStored} />}
      {!keepsSecret && (
        <TextField
          label={say('ssoSecret')}
          hint={say('ssoSecretHint')}
          type="password"
          autoComplete="new-password"
          {...field('clientSecret')}
        />
      )}
      <TextField label={say('ssoContact')} hint={say('ssoContactHint')} required {...field('contact')} />
      <TextField label={say('ssoLabel')} hint={say('ssoLabelHint')} {...field('label')} />
      <TextField label={say('ssoGroupsClaim')} hint={say('ssoGroupsHint')} {...field('groupsClaim')} />
      <TextField label={say('ssoScopes')} hint={say('ssoScopesHint')} {...field('scopes')} />
      <RestrictionFields form={restriction} />
    </FormDialog>
  );
}
