import { type NumberedRelease } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { ErrorText } from '../../parts/failure.js';
import { useNeedsAll, WriteButton } from '../../parts/write-button.js';
import { useRollback } from '../release/rollback-dialog.js';
import { useTexts } from '../../texts/texts.js';

/** Restores the previous release, for all namespaces that were released together. */
export function Undo({
  env,
  releases,
}: {
  readonly env: string;
  readonly releases: readonly [NumberedRelease, ...NumberedRelease[]];
}): ReactElement {
  const { say } = useTexts();
  const [{ app, namespace, release: seenRelease }] = releases;
  const needs = useNeedsAll(
    'releaser',
    releases.map((each) => ({ env, app: each.app, namespace: each.namespace })),
  );
  const name = releases.map((each) => `${each.app}/${each.namespace}`).join(say('comma'));
  const undo = useRollback({ env, app, namespace, seenRelease }, { name });
  return (
    <div>
      <WriteButton
        className="button"
        needs={needs}
        disabled={undo.isPending || undo.isSuccess}
        onClick={undo.start}
      >
        {undo.isSuccess ? say('undone') : say('rollBack')}
      </WriteButton>
      {undo.error !== null && (
        <div className="error" role="alert">
          <ErrorText error={undo.error} />
        </div>
      )}
      {undo.dialog}
    </div>
  );
}
