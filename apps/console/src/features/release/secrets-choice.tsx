import { type RollbackSecrets } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';

interface Props {
  /** The release that the rollback restores. */
  readonly number: string;
  readonly secrets: RollbackSecrets | undefined;
  readonly choose: (secrets: RollbackSecrets) => void;
}

/** Nothing is selected at first, because either choice can break the application. */
export function SecretsChoice({ number, secrets, choose }: Props): ReactElement {
  const { say } = useTexts();
  return (
    <div role="radiogroup" aria-label={say('rollbackSecrets')}>
      <p className="notice">{say('rollbackSecretsDiffer', { number })}</p>
      {(['keep', 'restore'] as const).map((choice) => (
        <label key={choice} className="row">
          <input
            type="radio"
            name="rollback-secrets"
            checked={secrets === choice}
            onChange={() => choose(choice)}
          />
          {say(`rollbackSecrets_${choice}`)}
        </label>
      ))}
    </div>
  );
}
