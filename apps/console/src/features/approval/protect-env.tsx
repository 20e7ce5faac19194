import { useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { center } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { approvalsQuery, reloadApprovals } from '../../data/approval-queries.js';

/** The environment setting that requires approval. */
export function ProtectEnv({ env }: { readonly env: string }): ReactElement {
  const { say } = useTexts();
  const denial = useDenial('root');
  const { data, error: loadError } = useQuery(approvalsQuery(env));
  const { mutate, isPending, error } = useWrite({
    mutationFn: ({ isProtected, ...options }: { isProtected: boolean; allowsEmergency?: boolean }) =>
      center().approvals.setProtected(env, isProtected, options),
    onSuccess: reloadApprovals,
  });
  // An empty checkbox would claim that the environment is not protected.
  if (data === undefined) return <Failure error={loadError} />;
  return (
    <div className="lifecycle-part">
      <label className="row" title={denial}>
        <input
          type="checkbox"
          checked={data.isProtected}
          disabled={denial !== undefined || isPending}
          onChange={({ target }) => mutate({ isProtected: target.checked })}
        />
        {say('approvalProtect')}
      </label>
      <p className="small dim">{say('approvalProtectWarning')}</p>
      {data.isProtected && (
        <div className="lifecycle-part">
          <label className="row" title={denial}>
            <input
              type="checkbox"
              checked={data.allowsEmergency === true}
              disabled={denial !== undefined || isPending}
              onChange={({ target }) => mutate({ isProtected: true, allowsEmergency: target.checked })}
            />
            {say('emergencyAllow')}
          </label>
          <p className="small dim">{say('emergencyAllowHint')}</p>
        </div>
      )}
      <Failure error={error} />
    </div>
  );
}
