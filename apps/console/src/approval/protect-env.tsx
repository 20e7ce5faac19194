import { useMutation } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { center } from '../center.js';
import { Failure } from '../parts/failure.js';
import { useDenial } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { reloadApprovals, useIsProtected } from './approval-queries.js';

/** The environment setting that requires approval. */
export function ProtectEnv({ env }: { readonly env: string }): ReactElement {
  const { say } = useTexts();
  const denial = useDenial('root');
  const isProtected = useIsProtected(env);
  const { mutate, isPending, error } = useMutation({
    mutationFn: (isWanted: boolean) => center().approvals.setProtected(env, isWanted),
    onSuccess: reloadApprovals,
  });
  return (
    <div className="lifecycle-part">
      <label className="row" title={denial}>
        <input
          type="checkbox"
          checked={isProtected}
          disabled={denial !== undefined || isPending}
          onChange={({ target }) => mutate(target.checked)}
        />
        {say('approvalProtect')}
      </label>
      <p className="small dim">{say('approvalProtectWarning')}</p>
      <Failure error={error} />
    </div>
  );
}
