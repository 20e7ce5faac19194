import { type CiProvider, ciProviders, needsReview, type PipelineRule } from '@conclave/center-api';
import { type ReactElement, useState } from 'react';
import { basePath } from '../../data/base-path.js';
import { center } from '../../data/center.js';
import { TextField } from '../../parts/text-field.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { FormDialog } from '../../parts/form-dialog.js';
import { Checkbox } from './checkbox.js';
import { useFields } from './use-fields.js';

const providerNames: Readonly<Record<CiProvider, string>> = { github: 'GitHub Actions', gitlab: 'GitLab CI' };

const newRule = {
  name: '',
  project: '',
  ref: '',
  environment: '',
  workflow: '',
  audience: location.origin + basePath,
  issuer: '',
  user: '',
  minutes: '60',
};

export function PipelineRules({ rules }: { readonly rules: readonly PipelineRule[] }): ReactElement {
  const { say } = useTexts();
  const [isAdding, setIsAdding] = useState(false);
  const [removed, setRemoved] = useState<string>();
  return (
    <section className="panel" aria-label={say('rulesTitle')}>
      <div className="head row">
        <h2 className="grow">{say('rulesTitle')}</h2>
        <WriteButton className="button" onClick={() => setIsAdding(true)}>
          {say('ruleAdd')}
        </WriteButton>
      </div>
      <ul className="list">
        <li className="dim">{say('rulesText')}</li>
        {rules.map((rule) => (
          <li key={rule.name}>
            <RuleFacts rule={rule} />
            <WriteButton className="button" onClick={() => setRemoved(rule.name)}>
              {say('usersRemove')}
            </WriteButton>
          </li>
        ))}
      </ul>
      {isAdding && <AddRule onClose={() => setIsAdding(false)} />}
      {removed !== undefined && (
        <FormDialog
          title={say('ruleRemoveTitle', { name: removed })}
          text={say('ruleRemoveText')}
          action={say('usersRemove')}
          queryKey="sign-in"
          run={() => center().signIn.deleteRule(removed)}
          onClose={() => setRemoved(undefined)}
        />
      )}
    </section>
  );
}

function RuleFacts({ rule }: { readonly rule: PipelineRule }): ReactElement {
  const { say } = useTexts();
  const terms = [
    [`ruleProject_${rule.provider}`, rule.project],
    ['ruleRef', rule.ref],
    ['ruleEnvironment', rule.environment],
    ['ruleWorkflow', rule.workflow],
    ['ruleAudience', rule.audience],
    ['ssoIssuer', rule.issuer],
    ['ruleMinutes', rule.minutes],
  ] as const;
  return (
    <div className="grow">
      <strong>{rule.name}</strong> → <span className="mono">{rule.user}</span>{' '}
      <span className="chip">{providerNames[rule.provider]}</span>
      <div className="small dim rule-terms">
        {terms.map(
          ([name, value]) => value && <span key={name}>{`${say(name)}${say('colon')}${value}`}</span>,
        )}
        {rule.allowsUnprotected === true && <span>{say(`ruleUnprotected_${rule.provider}`)}</span>}
      </div>
      {needsReview(rule) && <p className="notice">{say(`ruleReview_${rule.provider}`)}</p>}
    </div>
  );
}

function AddRule({ onClose }: { readonly onClose: () => void }): ReactElement {
  const { say } = useTexts();
  const [provider, setProvider] = useState<CiProvider>('github');
  const [{ name, project, audience, minutes, ...optional }, field] = useFields(newRule);
  const [wantsUnprotected, setWantsUnprotected] = useState(false);
  const hasOnlyEnvironment = optional.ref === '' && optional.environment !== '';
  const given = {
    ...Object.fromEntries(Object.entries(optional).filter(([, value]) => value !== '')),
    ...(hasOnlyEnvironment && wantsUnprotected && { allowsUnprotected: true }),
  };
  const create = (): Promise<unknown> =>
    center().signIn.createRule({ name, provider, project, audience, minutes: Number(minutes), ...given });
  return (
    <FormDialog
      title={say('ruleAdd')}
      action={say('ruleAdd')}
      queryKey="sign-in"
      run={create}
      onClose={onClose}
    >
      <div className="field-pair">
        <TextField label={say('ruleName')} required {...field('name')} />
        <ProviderChoice provider={provider} set={setProvider} />
      </div>
      <TextField
        label={say(`ruleProject_${provider}`)}
        hint={say('ruleProjectHint')}
        required
        {...field('project')}
      />
      <div className="field-pair">
        <TextField label={say('ruleRef')} required={optional.environment === ''} {...field('ref')} />
        <TextField label={say('ruleEnvironment')} {...field('environment')} />
        <p className="small dim">{say('ruleRefHint')}</p>
      </div>
      {hasOnlyEnvironment && (
        <Checkbox
          label={say(`ruleUnprotected_${provider}`)}
          isChecked={wantsUnprotected}
          set={setWantsUnprotected}
        />
      )}
      <TextField
        label={say('ruleWorkflow')}
        hint={say(`ruleWorkflowHint_${provider}`)}
        {...field('workflow')}
      />
      <TextField label={say('ruleAudience')} hint={say('ruleAudienceHint')} required {...field('audience')} />
      <TextField label={say('ssoIssuer')} hint={say('ruleIssuerHint')} type="url" {...field('issuer')} />
      <div className="field-pair">
        <TextField label={say('loginName')} placeholder={`pipeline:${name}`} {...field('user')} />
        <TextField
          label={say('ruleMinutes')}
          type="number"
          min={1}
          max={360}
          required
          {...field('minutes')}
        />
      </div>
    </FormDialog>
  );
}

function ProviderChoice({
  provider,
  set,
}: {
  readonly provider: CiProvider;
  readonly set: (provider: CiProvider) => void;
}): ReactElement {
  const { say } = useTexts();
  return (
    <label className="text-field">
      <span className="small dim">{say('ruleProvider')}</span>
      <select className="field" value={provider} onChange={({ target }) => set(target.value as CiProvider)}>
        {ciProviders.map((each) => (
          <option key={each} value={each}>
            {providerNames[each]}
          </option>
        ))}
      </select>
    </label>
  );
}
