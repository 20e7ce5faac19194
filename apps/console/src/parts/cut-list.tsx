import { Link } from '@tanstack/react-router';
import { type ReactElement, useState } from 'react';
import { useTexts } from '../texts/texts.js';

interface CutList<Item> {
  readonly shown: readonly Item[];
  /** The button that shows the rest; undefined when nothing is left out. */
  readonly more: ReactElement | undefined;
}

/** Shows the first items of a list, and the others on request. */
export function useCutList<Item>(items: readonly Item[], shownMax: number): CutList<Item> {
  const { say } = useTexts();
  const [isExpanded, setIsExpanded] = useState(false);
  if (isExpanded || items.length <= shownMax) return { shown: items, more: undefined };
  return {
    shown: items.slice(0, shownMax),
    more: (
      <button type="button" className="chip" onClick={() => setIsExpanded(true)}>
        {say('andMore', { count: items.length - shownMax })}
      </button>
    ),
  };
}

/** For a list of instances that the center has cut. The Instances page has all of them. */
export function MoreInstances({
  env,
  app,
  count,
}: {
  readonly env: string;
  /** Default: all apps. */
  readonly app?: string | undefined;
  readonly count: number;
}): ReactElement {
  const { say } = useTexts();
  const text = say('andMore', { count });
  return app === undefined ? (
    <Link className="chip" to="/$env/-/instances" params={{ env }}>
      {text}
    </Link>
  ) : (
    <Link className="chip" to="/$env/$app/-/instances" params={{ env, app }}>
      {text}
    </Link>
  );
}
