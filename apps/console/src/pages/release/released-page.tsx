import { changedKeysOf, type NamespaceName, type ReleaseDetail, releaseCounts } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, Navigate, useNavigate, useParams } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { read } from '../../data/center.js';
import { isSame } from '../../data/taking.js';
import { aboutReleases, StatusErrors } from '../../features/overview/status-errors.js';
import { releasePage } from '../../features/release/release-page-link.js';
import { useRollback } from '../../features/release/rollback-dialog.js';
import { useReleaseProgress } from '../../features/release/use-release-progress.js';
import { VerdictPanels } from '../../features/release/verdict-panels.js';
import { ChangesPanel, Report } from '../../features/report/report-panels.js';
import { Author } from '../../parts/author.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { DocumentDiffs } from '../../parts/review.js';
import { When } from '../../parts/when.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { automaticRollbackOf, newestRelease } from './newest-release.js';
import { ReleaseProgress } from './release-progress.js';
import { ReleasedWith } from './released-with.js';

/** Opens the page of a namespace's current release. */
export function CurrentReleasePage(): ReactElement {
  const { say } = useTexts();
  const { env = '', app = '', namespace = '' } = useParams({ strict: false });
  const { data, error, isFetching, refetch } = useQuery(read.namespace({ env, app, namespace }));
  if (isFetching) return <Skeleton />;
  if (data === undefined) return <Failure error={error} retry={() => void refetch()} />;
  if (data.current === null) return <div className="empty">{say('noHistory')}</div>;
  return <Navigate {...releasePage(env, { app, namespace, release: data.current.release })} replace />;
}

/** The page of one release. It stays on that release when another one replaces it. */
export function ReleasedPage(): ReactElement {
  const { env = '', app = '', namespace = '', number = '' } = useParams({ strict: false });
  const name = { env, app, namespace };
  const { data: detail, error, isPending, refetch } = useQuery(read.release(name, number));
  if (isPending) return <Skeleton />;
  if (detail === undefined) return <Failure error={error} retry={() => void refetch()} />;
  return <Released key={[env, app, namespace, number].join('/')} name={name} detail={detail} />;
}

interface Props {
  readonly name: NamespaceName;
  readonly detail: ReleaseDetail;
}

function Released({ name, detail }: Props): ReactElement {
  const { say } = useTexts();
  const navigate = useNavigate();
  const { env, app, namespace } = name;
  const { release: number, releasedAt } = detail;
  const reported = useReleaseProgress(name);
  const state = useQuery(read.namespace(name)).data;
  const verdictQuery = useQuery(read.verdict(name, number));
  const verdict = verdictQuery.data ?? undefined;
  const rollback = automaticRollbackOf(verdict, name);
  const current = newestRelease(number, state?.current?.release, reported?.release, rollback);
  const isCurrent = current === number && detail.isInForce;
  const isRolledBack = current === rollback;
  const progress = reported?.release === current ? reported : undefined;
  const back = useRollback(
    { ...name, seenRelease: number },
    { name: `${app}/${namespace}`, onSuccess: (created) => void navigate(releasePage(env, created)) },
  );
  // Without readers, this page cannot show the failure of instances that have died.
  const counts = progress && releaseCounts(progress);
  const hasReaders = counts !== undefined && counts.applied + counts.pending + counts.rejected > 0;
  const canUndo = number !== '1' && detail.isUndo !== true;
  const currentNote = isCurrent
    ? say('resultCurrent')
    : isRolledBack
      ? say('resultRestored', { number: current })
      : undefined;
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('releasedTitle', { number, name: namespace })}</h1>
          <Origin release={detail} />
        </div>
        {isCurrent && detail.isUndo !== true ? (
          <WriteButton
            className="button"
            needs={{ role: 'releaser', scope: name }}
            disabled={back.isPending || number === '1'}
            onClick={back.start}
          >
            {say('rollBack')}
          </WriteButton>
        ) : (
          <Link
            className="button"
            to="/$env/$app/$namespace"
            params={{ ...name }}
            search={isCurrent ? { view: 'history' } : {}}
          >
            {say(isCurrent ? 'history' : 'openConfig')}
          </Link>
        )}
      </div>
      <Failure error={back.error} />
      {back.dialog}
      {current !== number && !isRolledBack && (
        <OtherRelease name={name} number={current} text="releaseReplaced" />
      )}
      {isCurrent && detail.isUndo === true && <FailedRelease name={name} rollback={number} />}
      <Report>
        <ChangesPanel>
          <DocumentDiffs documents={[detail]} effective={detail.effective} timedIn={env} />
        </ChangesPanel>
        <Failure error={verdictQuery.error} retry={() => void verdictQuery.refetch()} />
        {verdictQuery.data !== undefined && (
          <VerdictPanels
            {...{ name, verdict, releasedAt, currentNote }}
            current={isCurrent ? { progress, canUndo } : undefined}
          />
        )}
        <StatusErrors
          env={env}
          concerns={aboutReleases(app, hasReaders && isCurrent ? namespace : undefined)}
        />
        <ReleasedWith release={detail} />
        {(isCurrent || isRolledBack) && (
          <ReleaseProgress
            {...{ name, progress }}
            changed={changedKeysOf(detail)}
            hasVerdict={verdict !== undefined}
          />
        )}
      </Report>
    </>
  );
}

/** On the page of an automatic rollback, it links to the release whose verdict has the reason. */
function FailedRelease({
  name,
  rollback,
}: {
  readonly name: NamespaceName;
  readonly rollback: string;
}): ReactElement | null {
  const verdict = useQuery(read.verdict(name)).data ?? undefined;
  const failed = verdict?.documents.find((each) => isSame(each, name))?.release;
  if (failed === undefined || automaticRollbackOf(verdict, name) !== rollback) return null;
  return <OtherRelease name={name} number={failed} text="releaseUndoesFailed" />;
}

function OtherRelease({
  name,
  number,
  text,
}: {
  readonly name: NamespaceName;
  readonly number: string;
  readonly text: 'releaseReplaced' | 'releaseUndoesFailed';
}): ReactElement {
  const { say } = useTexts();
  return (
    <div className="notice row" style={{ flexWrap: 'wrap' }} role="status">
      <span style={{ flex: '1 1 240px' }}>{say(text, { number })}</span>
      <Link className="button" {...releasePage(name.env, { ...name, release: number })}>
        {say('releaseOpen', { number })}
      </Link>
    </div>
  );
}

function Origin({
  release: { releasedBy, releasedAt, comment, restores },
}: {
  readonly release: Pick<ReleaseDetail, 'releasedBy' | 'releasedAt' | 'comment' | 'restores'>;
}): ReactElement {
  const { say } = useTexts();
  return (
    <p>
      <Author by={releasedBy} /> · <When at={releasedAt} />
      {restores !== undefined && ` · ${say('backTo', { number: restores })}`}
      {comment !== '' && ` · ${comment}`}
    </p>
  );
}
