import './compare.css';
import {
  allows,
  applyPromotion,
  CenterError,
  compareReleases,
  type Comparison,
  type EnvironmentPair,
  formatGrant,
  maskedComparison,
  type NamespaceName,
  type NamespaceState,
  planPromotion,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, useNavigate, useSearch } from '@tanstack/react-router';
import { useMemo, useState } from 'react';
import { useWrite } from '../../data/use-write.js';
import { RequestedDrafts } from '../approval/draft-requests.js';
import { center, queries, read } from '../../data/center.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { EncryptedNotice } from '../secrets/encrypted-notice.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { DifferenceTable, extendsId, isPromotable, type Row, rowsOf } from './difference-table.js';

/** Compares the releases of a namespace in two environments, and promotes differences to the other one's draft. */
export default function CompareView({
  name,
  state,
}: {
  readonly name: NamespaceName;
  readonly state: NamespaceState;
}) {
  const { say } = useTexts();
  const { data: envs = [] } = useQuery(read.envs());
  const others = envs.map((env) => env.name).filter((env) => env !== name.env);
  const { with: chosen = others[0] } = useSearch({ strict: false });
  if (chosen === undefined) return <div className="sheet empty">{say('oneEnv')}</div>;
  return (
    <>
      <OtherEnv env={chosen} others={others} />
      <Target key={JSON.stringify([name, chosen])} source={state} name={{ ...name, env: chosen }} />
    </>
  );
}

function OtherEnv({ env, others }: { readonly env: string; readonly others: readonly string[] }) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const choose = (other: string): void =>
    void navigate({ to: '.', search: { view: 'compare', with: other }, replace: true });
  return (
    <label className="row" style={{ marginBottom: 12 }}>
      {say('compareTo')}
      <select className="field" value={env} onChange={({ target }) => choose(target.value)}>
        {[...new Set([env, ...others])].map((other) => (
          <option key={other}>{other}</option>
        ))}
      </select>
    </label>
  );
}

function Target({ source, name }: { readonly source: NamespaceState; readonly name: NamespaceName }) {
  const { say } = useTexts();
  const { data: target, error, refetch } = useQuery({ ...read.namespace(name), retry: false });
  const inherits = ((target?.draft ?? target?.current)?.extends ?? []).length > 0;
  const inherited = useQuery({ ...read.effectiveDraft(name), enabled: inherits, retry: false }).data
    ?.inherited;
  const pair = useMemo(
    () => target && { source, target, ...(inherits && inherited && { targetInherited: inherited }) },
    [source, target, inherits, inherited],
  );
  const compared = useMemo(() => {
    try {
      return { comparison: pair && maskedComparison(compareReleases(pair), pair) };
    } catch (problem) {
      return { problem };
    }
  }, [pair]);
  if (error instanceof CenterError && error.code === 'forbidden') {
    const role = formatGrant({ role: 'viewer', ...name });
    return <div className="sheet empty">{say('compareDenied', { env: name.env, role })}</div>;
  }
  if (pair === undefined) {
    return error === null ? <Skeleton /> : <Failure error={error} retry={() => void refetch()} />;
  }
  if (compared.comparison === undefined) return <Failure error={compared.problem} />;
  return <Differences pair={pair} comparison={compared.comparison} />;
}

function Differences({
  pair,
  comparison,
}: {
  readonly pair: EnvironmentPair;
  readonly comparison: Comparison;
}) {
  const { say } = useTexts();
  const rows = useMemo(() => rowsOf(comparison), [comparison]);
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const obstacle = useObstacle(pair);
  const select = (changed: readonly Row[], isSelected: boolean): void => {
    const next = new Set(selected);
    for (const { id } of changed)
      if (isSelected) next.add(id);
      else next.delete(id);
    setSelected(next);
  };
  return (
    <>
      <Notes comparison={comparison} />
      {rows.length === 0 ? (
        <div className="sheet empty">{say('sameValues', { env: pair.target.env })}</div>
      ) : (
        <>
          <DifferenceTable {...{ rows, comparison, selected, select }} isReadOnly={obstacle !== undefined} />
          <Promote
            pair={pair}
            rows={rows.filter((row) => isPromotable(row) && selected.has(row.id))}
            obstacle={obstacle}
            onSaved={() => setSelected(new Set())}
          />
        </>
      )}
    </>
  );
}

/** The reason why the user cannot promote; undefined when there is none. */
function useObstacle({ source, target: { env, app, namespace } }: EnvironmentPair): string | undefined {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  if (session?.needsLogin === true && !allows(session.grants, 'editor', { env, app, namespace })) {
    return say('promoteDenied', { env, role: formatGrant({ role: 'editor', env, app, namespace }) });
  }
  return source.current === null ? say('promoteUnreleased', { env: source.env }) : undefined;
}

function Notes({ comparison: { source, target } }: { readonly comparison: Comparison }) {
  const { say } = useTexts();
  return (
    <div className="compare-notes dim">
      <p>{say('compareHint', { env: target.env })}</p>
      {[source, target].map(
        ({ env, draft }, at) =>
          draft && <p key={at}>{say('compareDraft', { env, count: draft.changes, name: draft.savedBy })}</p>,
      )}
    </div>
  );
}

interface PromoteProps {
  readonly pair: EnvironmentPair;
  /** The selected differences. */
  readonly rows: readonly Row[];
  readonly obstacle: string | undefined;
  readonly onSaved: () => void;
}

function Promote({ pair, rows, obstacle, onSaved }: PromoteProps) {
  const { say } = useTexts();
  const { env, app, namespace, draft } = pair.target;
  const conflicts = rows.filter(({ targetDraft }) => targetDraft === 'conflict').map(({ id }) => id);
  // Consent to overwrite applies only to the draft and the conflicts that the user saw.
  const seen = JSON.stringify([draft?.revision, conflicts]);
  const [confirmed, setConfirmed] = useState('');
  const overwrite = confirmed === seen;
  const promoting = useWrite({
    mutationFn: () => {
      const paths = rows.filter(({ id }) => id !== extendsId).map(({ path }) => path);
      const plan = planPromotion(pair, {
        paths,
        exact: true,
        extends: paths.length < rows.length,
        overwrite,
        secrets: true,
      });
      return applyPromotion(center(), plan);
    },
    onSuccess: onSaved,
    onSettled: () => queries.invalidateQueries({ queryKey: ['config'] }),
  });
  const kept = promoting.data?.keptSecrets;
  const isReady = obstacle === undefined && rows.length > 0 && (conflicts.length === 0 || overwrite);
  return (
    <RequestedDrafts names={[pair.target]}>
      <div className="row promote">
        <WriteButton
          className={isReady ? 'button primary' : 'button'}
          needs={{ role: 'editor', scope: pair.target }}
          disabled={!isReady || promoting.isPending}
          onClick={() => promoting.mutate()}
        >
          {say('promoteChanges', { count: rows.length, env })}
        </WriteButton>
        {conflicts.length > 0 && (
          <label className="row">
            <input type="checkbox" checked={overwrite} onChange={() => setConfirmed(overwrite ? '' : seen)} />
            {say('promoteOverwrite', { count: conflicts.length, env })}
          </label>
        )}
        {obstacle !== undefined && <span className="dim">{obstacle}</span>}
        {draft !== null && (
          <Link to="/$env/$app/$namespace" params={{ env, app, namespace }} className="button quiet">
            {say('openOther', { env })}
          </Link>
        )}
      </div>
      <div className="promote">
        <Failure error={promoting.error} />
      </div>
      {kept !== undefined && (
        <div className="notice" role="status">
          {say('promoteKeptSecrets', { paths: pathsText(kept, say), env })}
        </div>
      )}
      <EncryptedNotice paths={promoting.data?.encrypted} />
    </RequestedDrafts>
  );
}
