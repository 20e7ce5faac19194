import { type Instance, type Reach, type Trial } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { keyOf } from '../instances/instances-search.js';
import { overriddenOf, takenBy } from '../instances/taking.js';
import { useTexts } from '../texts/texts.js';
import { type AffectedGroup, affectedGroups } from './affected-groups.js';
import { type PlannedDraft } from './planned-drafts.js';

const groupsMax = 6;
const namedMax = 4;

/** A remark about one instance that the author should read before the release. */
interface Remark {
  readonly instance: Instance;
  readonly text: string;
  readonly isBad: boolean;
}

/**
 * Shows which instances a release affects, which of them are known to refuse it, and which override some of
 * its values.
 */
export function Affected({
  env,
  takers,
  reach,
  drafts,
  trials,
}: {
  readonly env: string;
  /** The affected instances that the user can view. */
  readonly takers: readonly Instance[];
  readonly reach: Reach | undefined;
  readonly drafts: readonly PlannedDraft[];
  readonly trials: readonly Trial[];
}) {
  const { say } = useTexts();
  const groups = affectedGroups(takers);
  const apps = [...new Set(takers.map(({ app }) => app))];
  const remarks = useRemarks(takers, drafts);
  const judged = trials.find(({ documents }) => documents.every(({ state }) => state === 'applied'));
  return (
    <div className="panel">
      <h2>{say('whoIsAffected')}</h2>
      <div className="body">
        <div style={{ fontSize: 20, lineHeight: '28px', fontWeight: 600 }}>
          {say('instanceCount', { count: reach?.instances ?? takers.length })}
        </div>
        {reach === undefined ? (
          apps.length > 0 && <p className="dim">{say('ofApps', { apps: apps.join(say('listSeparator')) })}</p>
        ) : (
          <p className="dim">
            {say('reachApps', { count: reach.apps })}
            {reach.hiddenApps > 0 && say('sentenceGap') + say('reachHidden', { count: reach.hiddenApps })}
          </p>
        )}
        {judged !== undefined && (
          <p className="small dim" style={{ marginTop: 4 }}>
            {say('acceptedTrial', { instance: judged.instance })}
          </p>
        )}
      </div>
      {apps.length <= groupsMax && <Groups groups={groups} isOfOneApp={(reach?.apps ?? apps.length) === 1} />}
      <Remarks env={env} remarks={remarks} />
    </div>
  );
}

function Groups({
  groups,
  isOfOneApp,
}: {
  readonly groups: readonly AffectedGroup[];
  readonly isOfOneApp: boolean;
}) {
  const { say } = useTexts();
  const [only] = groups;
  if (groups.length === 0) return null;
  if (groups.length === 1 && only?.labels === '') return null;
  return (
    <div className="list" style={{ borderTop: '1px solid var(--line)' }}>
      {groups.slice(0, groupsMax).map(({ app, labels, count }) => (
        <div key={`${app} ${labels}`}>
          <span className="grow cut">
            {[isOfOneApp ? '' : app, labels || say('unlabelled')].filter(Boolean).join(' · ')}
          </span>
          <span className="dim num">{count}</span>
        </div>
      ))}
      {groups.length > groupsMax && (
        <div className="dim">{say('moreGroups', { count: groups.length - groupsMax })}</div>
      )}
    </div>
  );
}

function Remarks({ env, remarks }: { readonly env: string; readonly remarks: readonly Remark[] }) {
  const { say } = useTexts();
  if (remarks.length === 0) return null;
  return (
    <div className="list" style={{ borderTop: '1px solid var(--line)' }}>
      {remarks.slice(0, namedMax).map(({ instance, text, isBad }) => (
        <Link
          key={`${keyOf(instance)} ${text}`}
          to="/$env/-/instances"
          params={{ env }}
          search={{ open: keyOf(instance) }}
        >
          <span className={`dot ${isBad ? 'bad' : 'warn'}`} />
          <span className="grow" style={{ overflowWrap: 'anywhere' }}>
            <span className="mono">{instance.instance}</span>
            <br />
            <span className="small dim">{text}</span>
          </span>
        </Link>
      ))}
      {remarks.length > namedMax && (
        <div className="dim">{say('andMore', { count: remarks.length - namedMax })}</div>
      )}
    </div>
  );
}

/** The remarks, with refusals first. */
function useRemarks(takers: readonly Instance[], drafts: readonly PlannedDraft[]): readonly Remark[] {
  const { say } = useTexts();
  const remarks = drafts.flatMap(({ state, changes }) => {
    const paths = changes.map(({ path }) => path);
    return takers.flatMap((instance) =>
      takenBy(instance, state).flatMap((running): readonly Remark[] => {
        const own = overriddenOf(running, paths).join(say('listSeparator'));
        const { error = '', trial } = running;
        const why = say(trial === undefined ? 'refusesNow' : 'refusedTrial', { error });
        return [
          ...(running.state === 'rejected' ? [{ instance, text: why, isBad: true }] : []),
          ...(own === '' ? [] : [{ instance, text: say('setsItself', { paths: own }), isBad: false }]),
        ];
      }),
    );
  });
  return remarks.sort((a, b) => Number(b.isBad) - Number(a.isBad));
}
