import { useMutation, useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { center, queries, read } from '../center.js';
import { Failure } from '../parts/failure.js';
import { useTexts } from '../texts/texts.js';

interface Props {
  readonly env: string;
  readonly isProduction: boolean;
  readonly denial: string | undefined;
}

/** The environment setting that rolls back the failed releases of every client. */
export function RollbackDefault({ env, isProduction, denial }: Props): ReactElement {
  const { say } = useTexts();
  const { data: policy } = useQuery(read.envPolicy(env));
  const { mutate, error } = useMutation({
    mutationFn: (rollbackOnFailure: boolean) => center().changeEnvPolicy(env, { rollbackOnFailure }),
    onSuccess: (changed) => queries.setQueryData(read.envPolicy(env).queryKey, changed),
  });
  return (
    <div className="lifecycle-part">
      <Failure error={error} />
      <label className="row" title={denial}>
        <input
          type="checkbox"
          checked={policy?.rollbackOnFailure === true}
          disabled={denial !== undefined || policy === undefined}
          onChange={({ target }) => mutate(target.checked)}
        />
        {say('policyDefault')}
        {isProduction && policy?.rollbackOnFailure === false && (
          <span className="chip warn">{say('policyRecommended')}</span>
        )}
      </label>
      <p className="small dim">{say('policyDefaultNote')}</p>
    </div>
  );
}
