import {
  type Instance,
  instanceName,
  type Reach,
  type ReaderSummary,
  type Trial,
} from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { MoreInstances, useCutList } from '../../parts/cut-list.js';
import { isSame, overriddenOf, takenBy } from '../../data/taking.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { type PlannedDraft } from './planned-drafts.js';

const groupsMax = 6;
const namedMax = 4;

/** A remark about instances that the author should read before the release. */
interface Remark {
  /** The first few of `count` instances. */
  readonly named: readonly Pick<Instance, 'app' | 'instance'>[];
  readonly count: number;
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
  instanceCount,
  drafts,
  trials,
}: {
  readonly env: string;
  /** The affected instances that the user can view. */
  readonly takers: ReaderSummary;
  readonly reach: Reach | undefined;
  readonly instanceCount: number | undefined;
  readonly drafts: readonly PlannedDraft[];
  /** Only those that try the drafts as the page shows them. */
  readonly trials: readonly Trial[];
}) {
  const { say } = useTexts();
  const { apps } = takers;
  const remarks = useRemarks(takers, drafts, trials);
  const applied = trials.find(({ documents }) =>
    drafts.every(({ state: draft }) =>
      documents.some((each) => isSame(each, draft) && each.state === 'applied'),
    ),
  );
  return (
    <div className="panel">
      <h2>{say('whoIsAffected')}</h2>
      <div className="body">
        <div style={{ fontSize: 20, lineHeight: '28px', fontWeight: 600 }}>
          {instanceCount === undefined
            ? say('readersUnknown')
            : say('instanceCount', { count: instanceCount })}
        </div>
        {reach === undefined ? (
          apps.length > 0 && <p className="dim">{say('ofApps', { apps: apps.join(say('listSeparator')) })}</p>
        ) : (
          <p className="dim">
            {say('reachApps', { count: reach.apps })}
            {reach.hiddenApps > 0 && say('sentenceGap') + say('reachHidden', { count: reach.hiddenApps })}
          </p>
        )}
        {applied !== undefined && drafts.length > 0 && (
          <p className="small dim" style={{ marginTop: 4 }}>
            {say('appliedTrial', { instance: applied.instance })}
          </p>
        )}
      </div>
      {apps.length <= groupsMax && (
        <Groups env={env} takers={takers} isOfOneApp={(reach?.apps ?? apps.length) === 1} />
      )}
      <Remarks env={env} remarks={remarks} />
    </div>
  );
}

function Groups({
  env,
  takers: { labelGroups: groups, labelGroupCount },
  isOfOneApp,
}: {
  readonly env: string;
  readonly takers: ReaderSummary;
  readonly isOfOneApp: boolean;
}) {
  const { say } = useTexts();
  const { shown, more } = useCutList(groups, groupsMax);
  const [only] = groups;
  if (groups.length === 0) return null;
  if (groups.length === 1 && only?.labels === '') return null;
  return (
    <div className="list" style={{ borderTop: '1px solid var(--line)' }}>
      {shown.map(({ app, labels, count }) => (
        <div key={`${app} ${labels}`}>
          <span className="grow cut">
            {[isOfOneApp ? '' : app, labels || say('unlabelled')].filter(Boolean).join(' · ')}
          </span>
          <span className="dim num">{count}</span>
        </div>
      ))}
      {more && <div>{more}</div>}
      {more === undefined && labelGroupCount > groups.length && (
        <Link className="dim" to="/$env/-/instances" params={{ env }}>
          {say('moreGroups', { count: labelGroupCount - groups.length })}
        </Link>
      )}
    </div>
  );
}

function Remarks({ env, remarks }: { readonly env: string; readonly remarks: readonly Remark[] }) {
  const rows = remarks.flatMap(({ named, ...remark }) => named.map((instance) => ({ ...remark, instance })));
  const { shown, more } = useCutList(rows, namedMax);
  if (remarks.length === 0) return null;
  const unnamed = remarks.reduce((sum, { count }) => sum + count, 0) - rows.length;
  return (
    <div className="list" style={{ borderTop: '1px solid var(--line)' }}>
      {shown.map(({ instance, text, isBad }) => (
        <Link
          key={`${instanceName(instance)} ${text}`}
          to="/$env/-/instances"
          params={{ env }}
          search={{ open: instanceName(instance) }}
        >
          <span className={`dot ${isBad ? 'bad' : 'warn'}`} />
          <span className="grow" style={{ overflowWrap: 'anywhere' }}>
            <span className="mono">{instance.instance}</span>
            <br />
            <span className="small dim">{text}</span>
          </span>
        </Link>
      ))}
      {(more !== undefined || unnamed > 0) && (
        <div>{more ?? <MoreInstances env={env} count={unnamed} />}</div>
      )}
    </div>
  );
}

/** The remarks, with refusals first. */
function useRemarks(
  { groups }: ReaderSummary,
  drafts: readonly PlannedDraft[],
  trials: readonly Trial[],
): readonly Remark[] {
  const { say } = useTexts();
  const remarks = drafts.flatMap(({ state, changes }) => {
    const paths = changes.map(({ path }) => path);
    return groups.flatMap(({ first, instances, count }) =>
      takenBy(first, state).flatMap((running): readonly Remark[] => {
        const named = instances.map((instance) => ({ app: first.app, instance }));
        const own = pathsText(overriddenOf(running, paths), say);
        const { error = '', trial } = running;
        // The rejection of another draft says nothing about this one.
        const isRelevant = trial === undefined || trials.some(({ id }) => id === trial);
        const why = say(trial === undefined ? 'refusesNow' : 'refusedTrial', { error });
        return [
          ...(running.state === 'rejected' && isRelevant ? [{ named, count, text: why, isBad: true }] : []),
          ...(own === '' ? [] : [{ named, count, text: say('setsItself', { paths: own }), isBad: false }]),
        ];
      }),
    );
  });
  return remarks.sort((a, b) => Number(b.isBad) - Number(a.isBad));
}
