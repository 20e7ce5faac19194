import { type Rollout } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { Copyable } from '../../parts/copyable.js';
import { useReasonText } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';

/** The content of an aborted rollout that is not back in its drafts yet. */
export function FrozenDrafts({ rollout: { env, documents } }: { readonly rollout: Rollout }) {
  const { say } = useTexts();
  const reasonText = useReasonText();
  return documents.map(({ app, namespace, frozen }) => {
    if (frozen === undefined) return null;
    const title = say('rolloutFrozenTitle', { name: `${app} / ${namespace}` });
    return (
      <section key={`${app}/${namespace}`} className="panel" aria-label={title}>
        <div className="head row">
          <h2 className="grow rollout-wrap">{title}</h2>
          <span className="chip">{frozen.format}</span>
          <Link
            className="link"
            to="/$env/$app/$namespace"
            params={{ env, app, namespace }}
            search={{ view: 'text' }}
          >
            {say('rolloutOpenDraft')}
          </Link>
        </div>
        <div className="body">
          {frozen.problem === undefined ? (
            <p className="dim">{say('rolloutFrozenReturning')}</p>
          ) : (
            <p className="notice rollout-wrap">
              {say('rolloutFrozenProblem', { problem: reasonText(frozen.problem) })}
            </p>
          )}
          <Copyable text={frozen.content} />
        </div>
      </section>
    );
  });
}
