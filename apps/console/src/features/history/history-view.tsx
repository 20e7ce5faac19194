import {
  type NamespaceName,
  type ReleaseDetail,
  type ReleaseSummary,
  type StoreRestore,
} from '@conclave/center-api';
import { keepPreviousData, useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { Link, Navigate, useNavigate, useSearch } from '@tanstack/react-router';
import { Fragment, type ReactElement, useDeferredValue } from 'react';
import { useUrlText } from '../../parts/use-url-text.js';
import { RestoreTitle } from '../activity/restore-note.js';
import { read } from '../../data/center.js';
import { firstNames } from '../../parts/first-names.js';
import { Author } from '../../parts/author.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { Effects } from '../../parts/review.js';
import { Diff } from '../../parts/values.js';
import { When } from '../../parts/when.js';
import { WriteButton } from '../../parts/write-button.js';
import { releasePage } from '../release/release-page-link.js';
import { useRollback } from '../release/rollback-dialog.js';
import { VerdictChip } from '../release/verdict-chip.js';
import { VerdictPanels } from '../release/verdict-panels.js';
import { Report } from '../report/report-panels.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';

/**
 * The releases of a namespace on the left, and the changes of the selected one on the right. The selection is
 * part of the address.
 */
export default function HistoryView({ name }: { readonly name: NamespaceName }) {
  const { say } = useTexts();
  const { release: chosen, with: against, filter = '' } = useSearch({ strict: false });
  const changed = useDeferredValue(filter);
  const releases = useInfiniteQuery({ ...read.releases(name, changed), placeholderData: keepPreviousData });
  const found = releases.data?.pages.flat() ?? [];
  const listed = found.find(({ release }) => release === chosen);
  // A link may name a release that is older than those in the list.
  const isOlder = chosen !== undefined && releases.isSuccess && listed === undefined;
  const older = useQuery({ ...read.release(name, chosen ?? ''), enabled: isOlder });
  const selected = listed ?? (chosen === undefined ? found[0] : older.data);
  // The URL gets the number of the newest release, so that a later release cannot become the subject of a click.
  const newest =
    chosen === undefined && changed === filter && !releases.isFetching ? found[0]?.release : undefined;
  return (
    <>
      {newest !== undefined && (
        <Navigate to="." search={(search) => ({ ...search, release: newest })} replace resetScroll={false} />
      )}
      <InheritanceNote name={name} />
      <FindChange filter={filter} />
      <Failure error={releases.error ?? (isOlder ? older.error : null)} />
      {(releases.isPending || (isOlder && older.isLoading)) && <Skeleton />}
      {releases.isSuccess && found.length === 0 && selected === undefined && (
        <div className="sheet empty">{say(filter === '' ? 'noHistory' : 'noMatch')}</div>
      )}
      {(found.length > 0 || selected !== undefined) && (
        <div className="history">
          <nav className="panel list" aria-label={say('history')}>
            {found.map((each) => (
              <Fragment key={each.release}>
                {each.storeRestores?.map((restore) => (
                  <RestoreMark key={restore.at} restore={restore} />
                ))}
                <Summary name={name} release={each} isChosen={each === selected} />
              </Fragment>
            ))}
            {releases.hasNextPage && (
              <div>
                <button
                  type="button"
                  className="button quiet"
                  disabled={releases.isFetchingNextPage}
                  onClick={() => void releases.fetchNextPage()}
                >
                  {say('showMore')}
                </button>
              </div>
            )}
          </nav>
          {selected !== undefined && (
            <Report>
              <Detail name={name} release={selected} against={against} />
              {selected.verdict !== undefined && <PastVerdict name={name} release={selected} />}
            </Report>
          )}
        </div>
      )}
    </>
  );
}

function InheritanceNote({ name }: { readonly name: NamespaceName }): ReactElement | null {
  const { say } = useTexts();
  const bases = useQuery(read.namespace(name)).data?.current?.extends ?? [];
  if (bases.length === 0) return null;
  return (
    <p className="dim" style={{ marginBottom: 12 }}>
      {say('historyOwnOnly', { bases: bases.join(say('listSeparator')) }) + say('sentenceGap')}
      <Link
        className="link"
        style={{ textDecoration: 'underline' }}
        to="/$env/$app"
        params={{ env: name.env, app: name.app }}
      >
        {say('historyTimeline')}
      </Link>
    </p>
  );
}

function FindChange({ filter }: { readonly filter: string }) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const field = useUrlText(
    filter,
    (text) => void navigate({ to: '.', search: { view: 'history', filter: text }, replace: true }),
  );
  return (
    <input
      className="field"
      style={{ width: 280, marginBottom: 12 }}
      type="search"
      aria-label={say('findChange')}
      placeholder={say('findChange')}
      {...field}
    />
  );
}

function RestoreMark({ restore: { at, backupAt } }: { readonly restore: StoreRestore }) {
  const { say } = useTexts();
  return (
    <div role="note">
      <div className="grow small">
        <RestoreTitle backupAt={backupAt} />
        <div className="dim">
          {say(backupAt === undefined ? 'recoveryReusesNumbers' : 'restoreReusesNumbers')}
        </div>
        <div className="dim">
          <When at={at} />
        </div>
      </div>
    </div>
  );
}

function Summary({
  name,
  release: {
    release,
    releasedBy,
    releasedAt,
    comment,
    restores,
    restoredTo,
    isInForce,
    isUnapproved,
    verdict,
    afterVerdict,
    approvedBy,
    changedPaths = [],
    changeCount,
  },
  isChosen,
}: {
  readonly name: NamespaceName;
  readonly release: ReleaseSummary;
  readonly isChosen: boolean;
}) {
  const { say, language } = useTexts();
  const { filter = '' } = useSearch({ strict: false });
  return (
    <Link
      to="/$env/$app/$namespace"
      params={{ ...name }}
      search={{ view: 'history', release, filter }}
      aria-current={isChosen ? 'true' : undefined}
      data-line
    >
      <span className="num" style={{ width: 32 }}>
        {release}
      </span>
      <span className="grow">
        <span className="mono" style={{ display: 'block' }}>
          {firstNames(
            say,
            changedPaths.map((path) => path || say('text')),
            changeCount,
          )}
        </span>
        <span className="cut" style={{ display: 'block' }}>
          {comment || (restores !== undefined && say('backTo', { number: restores }))}
        </span>
        {restoredTo !== undefined && (
          <strong className="small" style={{ display: 'block' }}>
            {say('historyRestoredTo', { time: exact(restoredTo, language) })}
          </strong>
        )}
        <span className="small dim">
          <Author by={releasedBy} isInLink /> · <When at={releasedAt} />
          {approvedBy !== undefined && ` · ${say('approvalApprovedBy', { name: approvedBy })}`}
        </span>
        {verdict !== undefined && (
          <span style={{ display: 'block' }}>
            <VerdictChip state={afterVerdict ?? verdict} />
          </span>
        )}
      </span>
      {isUnapproved && <span className="chip bad">{say('approvalUnapproved')}</span>}
      {isInForce && <span className="chip good">{say('inForce')}</span>}
    </Link>
  );
}

function Detail({
  name,
  release,
  against,
}: {
  readonly name: NamespaceName;
  readonly release: ReleaseSummary;
  readonly against: string | undefined;
}) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const detail = useQuery(read.release(name, release.release, against));
  // The namespace page has loaded this before it shows the history.
  const seenRelease = useQuery(read.namespace(name)).data?.current?.release ?? '0';
  // The timeline links a release to this page, so the current one must offer its own rollback.
  const back = useRollback(
    release.isInForce
      ? { ...name, seenRelease: release.release }
      : { ...name, to: release.release, seenRelease },
    {
      name: `${name.app}/${name.namespace}`,
      onSuccess: (created) => void navigate(releasePage(name.env, created)),
    },
  );
  return (
    <div className="panel">
      <div className="head row" style={{ flexWrap: 'wrap' }}>
        <h2>{say('release', { number: release.release })}</h2>
        <Against name={name} release={release.release} against={against} />
        {!(release.isInForce && (release.release === '1' || detail.data?.isUndo === true)) && (
          <WriteButton
            className="button"
            needs={{ role: 'releaser', scope: name }}
            disabled={back.isPending}
            onClick={back.start}
          >
            {say(release.isInForce ? 'rollBack' : 'bringBack')}
          </WriteButton>
        )}
      </div>
      {release.releasedBy.run !== undefined && (
        <p className="small dim release-author">
          <Author by={release.releasedBy} />
        </p>
      )}
      <Failure error={back.error ?? detail.error} />
      {back.dialog}
      {detail.isPending && <Skeleton rows={3} />}
      {detail.data !== undefined && <Changes key={`${release.release}/${against}`} detail={detail.data} />}
      {detail.data !== undefined && <Effects documents={[detail.data]} effective={detail.data.effective} />}
    </div>
  );
}

function PastVerdict({
  name,
  release: { release, releasedAt },
}: {
  readonly name: NamespaceName;
  readonly release: ReleaseSummary;
}): ReactElement {
  const { data: verdict, error, refetch } = useQuery(read.verdict(name, release));
  if (verdict === undefined || verdict === null)
    return <Failure error={error} retry={() => void refetch()} />;
  return <VerdictPanels {...{ name, verdict, releasedAt }} />;
}

function Changes({ detail: { changes, settings } }: { readonly detail: ReleaseDetail }) {
  const { say } = useTexts();
  if (changes.length + (settings?.length ?? 0) > 0)
    return <Diff name="" changes={changes} settings={settings} />;
  return <div className="empty">{say('noValueChanged')}</div>;
}

/** Selects the release to compare with, among those that are kept. */
function Against({
  name,
  release,
  against = '',
}: {
  readonly name: NamespaceName;
  readonly release: string;
  readonly against: string | undefined;
}) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const { filter = '' } = useSearch({ strict: false });
  const all = useInfiniteQuery(read.releases(name)).data?.pages.flat() ?? [];
  const choose = (other: string): void =>
    void navigate({
      to: '.',
      search: { view: 'history', release, filter, ...(other === '' ? {} : { with: other }) },
    });
  return (
    <label className="row grow dim" style={{ flexBasis: 'auto' }}>
      {say('compareWith')}
      <select className="field" value={against} onChange={({ target }) => choose(target.value)}>
        <option value="">{say('releaseBefore')}</option>
        {all
          .filter((each) => each.release !== release)
          .map((each) => (
            <option key={each.release} value={each.release}>
              {say('release', { number: each.release })}
            </option>
          ))}
      </select>
    </label>
  );
}
