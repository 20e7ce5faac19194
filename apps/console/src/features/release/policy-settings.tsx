import { type EnvPolicy } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { center, queries, read } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';

interface Props {
  readonly env: string;
  readonly isProduction: boolean;
  readonly denial: string | undefined;
}

const settings = [
  ['rollbackOnFailure', 'policyDefault'],
  ['pauseOnWorseRequests', 'policyPause'],
] as const;

/** The environment's settings for the releases and rollouts of every client. */
export function PolicySettings({ env, isProduction, denial }: Props): ReactElement {
  const { say } = useTexts();
  const { data: policy } = useQuery(read.envPolicy(env));
  const { mutate, error } = useWrite({
    mutationFn: (change: Partial<EnvPolicy>) => center().changeEnvPolicy(env, change),
    onSuccess: (changed) => queries.setQueryData(read.envPolicy(env).queryKey, changed),
  });
  return (
    <>
      <Failure error={error} />
      {settings.map(([name, text]) => (
        <div key={name} className="lifecycle-part">
          <label className="row" title={denial}>
            <input
              type="checkbox"
              checked={policy?.[name] === true}
              disabled={denial !== undefined || policy === undefined}
              onChange={({ target }) => mutate({ [name]: target.checked })}
            />
            {say(text)}
            {isProduction && policy?.[name] === false && (
              <span className="chip warn">{say('policyRecommended')}</span>
            )}
          </label>
          <p className="small dim">{say(`${text}Note`)}</p>
        </div>
      ))}
    </>
  );
}
