import { type ActivityRelease } from '@conclave/center-api';
import { useMutation, useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { read } from '../center.js';
import { Ask } from '../parts/ask.js';
import { useNeedsAll, WriteButton } from '../parts/write-button.js';
import { rollBack } from '../release/roll-back.js';
import { useTexts } from '../texts/texts.js';

/** Restores the previous release, for all namespaces that were released together. In production it asks first. */
export function Undo({
  env,
  releases,
}: {
  readonly env: string;
  readonly releases: readonly [ActivityRelease, ...ActivityRelease[]];
}): ReactElement {
  const { say } = useTexts();
  const [{ app, namespace, release: seenRelease }] = releases;
  const [isAsking, setIsAsking] = useState(false);
  const undo = useMutation({ mutationFn: () => rollBack({ env, app, namespace, seenRelease }) });
  // An environment that has not loaded yet may be production.
  const isProduction = useQuery(read.envs()).data?.find(({ name }) => name === env)?.isProduction ?? true;
  const needs = useNeedsAll(
    'releaser',
    releases.map((each) => ({ env, app: each.app, namespace: each.namespace })),
  );
  const name = releases.map((each) => `${each.app}/${each.namespace}`).join(say('comma'));
  const run = (): void => {
    setIsAsking(false);
    undo.mutate();
  };
  return (
    <div>
      <WriteButton
        className="button"
        needs={needs}
        disabled={undo.isPending || undo.isSuccess}
        onClick={isProduction ? () => setIsAsking(true) : run}
      >
        {undo.isSuccess ? say('undone') : say('rollBack')}
      </WriteButton>
      {undo.error !== null && (
        <div className="error" role="alert">
          {undo.error.message}
        </div>
      )}
      {isAsking && (
        <Ask title={say('undoConfirmTitle', { name, env })} onClose={() => setIsAsking(false)}>
          <p className="dim">{say('undoConfirmText')}</p>
          <div className="row" style={{ marginTop: 16 }}>
            <button type="button" className="button" onClick={() => setIsAsking(false)}>
              {say('cancel')}
            </button>
            <WriteButton className="button primary" onClick={run}>
              {say('rollBack')}
            </WriteButton>
          </div>
        </Ask>
      )}
    </div>
  );
}
