import { keyTimings } from '@conclave/center-api';
import { useQueries, useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { approvalsQuery } from '../../data/approval-queries.js';
import { useDraftRequests } from '../../features/approval/draft-requests.js';
import { read } from '../../data/center.js';
import { declaredQuery } from '../../data/use-declared.js';
import { useTexts } from '../../texts/texts.js';
import { type PlannedDraft } from './planned-drafts.js';
import { type ChangeAndFleet, recommend, type Recommendation, type Way, ways } from './recommendation.js';

/** Undefined while its inputs load. */
export function useRecommendation(
  env: string,
  drafts: readonly PlannedDraft[],
  fleet: Pick<ChangeAndFleet, 'instances' | 'failing' | 'isWithholding'> | undefined,
): Recommendation | undefined {
  const states = drafts.map(({ state }) => state);
  const envs = useQuery(read.envs());
  const approvals = useQuery(approvalsQuery(env));
  const declared = useQueries({ queries: states.map(declaredQuery) });
  const requested = useDraftRequests(states).map(({ kind }) => kind);
  if (
    fleet === undefined ||
    [envs, approvals, ...declared].some(
      ({ isLoading, errorUpdateCount }) => isLoading && errorUpdateCount === 0,
    )
  )
    return undefined;
  const timings = drafts.flatMap(({ changes }, at) =>
    changes.map(({ path }) => path).map(keyTimings(declared[at]?.data)),
  );
  const isProduction = envs.data?.find(({ name }) => name === env)?.isProduction === true;
  return recommend({ ...fleet, isProduction, timings, requested });
}

/**
 * The way of the page's button: the user's choice, or else the first recommendation for the drafts. A later one does not
 * replace it, because a click that was meant to start a rollout must not release to all instances.
 *
 * @param subject identifies the drafts.
 */
export function useWay(
  recommended: Way | undefined,
  subject: string,
): readonly [Way | undefined, (way: Way) => void] {
  const [chosen, choose] = useState<Way>();
  const [first, setFirst] = useState<{ readonly subject: string; readonly way: Way }>();
  if (recommended !== undefined && first?.subject !== subject) setFirst({ subject, way: recommended });
  return [chosen ?? first?.way, choose];
}

/** Why no way is recommended. `blocked` is the result of preflight. */
export type Blocker =
  | 'blocked'
  | 'invalid'
  | 'conflicts'
  | 'all-withheld'
  | 'trial-failed'
  | 'request-rejected';

interface LineProps {
  readonly recommendation: Recommendation | undefined;
  readonly blocker: Blocker | undefined;
}

export function RecommendationLine({ recommendation, blocker }: LineProps): ReactElement {
  const { say } = useTexts();
  if (recommendation === undefined) return <p className="dim">{say('loading')}</p>;
  return (
    <p>
      <strong>{say(`recommended_${blocker === undefined ? recommendation.way : 'blocked'}`)}</strong>
      {say('sentenceGap')}
      <span className="dim">{say(`recommendation_${blocker ?? recommendation.reason}`)}</span>
    </p>
  );
}

/** Choosing a way changes the page's button, and releases nothing. */
export function OtherWays({
  way,
  choose,
}: {
  readonly way: Way;
  readonly choose: (way: Way) => void;
}): ReactElement {
  const { say } = useTexts();
  return (
    <select
      className="button"
      aria-label={say('otherWays')}
      value=""
      onChange={({ target }) => choose(target.value as Way)}
    >
      <option value="" disabled hidden>
        {say('otherWays')}
      </option>
      {ways
        .filter((each) => each !== way)
        .map((each) => (
          <option key={each} value={each}>
            {say(`way_${each}`)}
          </option>
        ))}
    </select>
  );
}
