import { type ActivityEntry } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { useTexts } from '../../texts/texts.js';

const kinds = ['env', 'app', 'namespace'] as const;
const steps = ['cloned', 'deleted', 'restored', 'purge-suspended', 'purged'] as const;
const actions = new Map<string, { kind: (typeof kinds)[number]; step: (typeof steps)[number] }>(
  kinds.flatMap((kind) => steps.map((step) => [`${kind}-${step}`, { kind, step }] as const)),
);

export function isLifecycleAction(
  action: string,
): action is `${(typeof kinds)[number]}-${(typeof steps)[number]}` {
  return actions.has(action);
}

/** The sentence for an audit entry about a clone, a deletion or its purge. */
export function LifecycleAction({
  entry: { action, env = '', app, namespace, detail = '' },
}: {
  readonly entry: ActivityEntry;
}) {
  const { say } = useTexts();
  const { kind, step } = actions.get(action)!;
  const name = [app, namespace].filter((part) => part !== undefined).join('/') || env;
  const text = say(`lifecycle_${step}`, { kind: say(`object_${kind}`), name, source: detail });
  const isListed = step === 'deleted' || step === 'purge-suspended';
  return (
    <div className="cut">
      {isListed ? (
        <Link to="/-/deleted" data-line>
          {text}
        </Link>
      ) : (
        text
      )}
    </div>
  );
}
