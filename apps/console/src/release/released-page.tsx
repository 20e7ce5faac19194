import {
  changedKeysOf,
  type CurrentDocument,
  type NamespaceName,
  type ReleaseDetail,
  type Verdict,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, useParams } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { read } from '../center.js';
import { isSame } from '../instances/taking.js';
import { aboutReleases, StatusErrors } from '../overview/status-errors.js';
import { Author } from '../parts/author.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { DocumentDiffs } from '../parts/review.js';
import { When } from '../parts/when.js';
import { WriteButton } from '../parts/write-button.js';
import { ChangesPanel, Report } from '../report/report-panels.js';
import { useTexts } from '../texts/texts.js';
import { ReleaseProgress } from './release-progress.js';
import { ReleasedWith } from './released-with.js';
import { useRollback } from './rollback-dialog.js';
import { useReleaseProgress } from './use-release-progress.js';
import { VerdictPanels } from './verdict-panels.js';

/** The current release of a namespace. After an automatic rollback, it shows the release that has failed. */
export function ReleasedPage(): ReactElement {
  const { say } = useTexts();
  const { env = '', app = '', namespace = '' } = useParams({ strict: false });
  const name: NamespaceName = { env, app, namespace };
  const state = useQuery(read.namespace(name));
  if (state.isPending) return <Skeleton />;
  if (state.data === undefined) return <Failure error={state.error} retry={() => void state.refetch()} />;
  const { current } = state.data;
  if (current === null) return <div className="empty">{say('noHistory')}</div>;
  return <Released name={name} current={current} />;
}

interface Props {
  readonly name: NamespaceName;
  readonly current: CurrentDocument;
}

function Released({ name, current }: Props): ReactElement {
  const { say } = useTexts();
  const { env, app, namespace } = name;
  const progress = useReleaseProgress(name);
  const verdictQuery = useQuery(read.verdict(name));
  const { number, verdict } = subjectOf(name, current.release, verdictQuery.data ?? undefined);
  const detail = useQuery(read.release(name, number));
  const isRolledBack = number !== current.release;
  const back = useRollback(
    { ...name, seenRelease: current.release },
    { name: `${app}/${namespace}`, isImmediate: true },
  );
  const shown = isRolledBack ? detail.data : { ...detail.data, ...current };
  // Without readers, this page cannot show the failure of instances that have died.
  const hasReaders = progress !== undefined && progress.applied + progress.pending + progress.rejected > 0;
  const canUndo = number !== '1' && detail.data?.isUndo !== true;
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('releasedTitle', { number, name: namespace })}</h1>
          {shown !== undefined && <Origin release={shown} />}
        </div>
        {/* Next to a failed verdict, a rollback would look like a remedy, and restore the failed release. */}
        {isRolledBack ? (
          <Link className="button" to="/$env/$app/$namespace" params={{ ...name }}>
            {say('openConfig')}
          </Link>
        ) : (
          <WriteButton
            className="button"
            needs={{ role: 'releaser', scope: name }}
            disabled={back.isPending || number === '1'}
            onClick={back.start}
          >
            {say('rollBack')}
          </WriteButton>
        )}
      </div>
      <Failure error={back.error} />
      {back.dialog}
      <Report>
        <ChangesPanel>
          {detail.isPending && <Skeleton rows={2} />}
          <Failure error={detail.error} retry={() => void detail.refetch()} />
          {detail.data !== undefined && (
            <DocumentDiffs documents={[detail.data]} effective={detail.data.effective} timedIn={env} />
          )}
        </ChangesPanel>
        <Failure error={verdictQuery.error} retry={() => void verdictQuery.refetch()} />
        {verdictQuery.data !== undefined && shown !== undefined && (
          <VerdictPanels
            {...{ name, verdict }}
            current={isRolledBack ? undefined : { progress, canUndo }}
            releasedAt={shown.releasedAt}
            currentNote={
              isRolledBack ? say('resultRestored', { number: current.release }) : say('resultCurrent')
            }
          />
        )}
        <StatusErrors env={env} concerns={aboutReleases(app, hasReaders ? namespace : undefined)} />
        <ReleasedWith name={name} />
        <ReleaseProgress
          {...{ name, progress }}
          changed={detail.isPending ? [] : detail.data && changedKeysOf(detail.data)}
          hasVerdict={verdict !== undefined}
        />
      </Report>
    </>
  );
}

/** The verdict and the namespace load separately, so a verdict can belong to a release that is no longer current. */
function subjectOf(
  name: NamespaceName,
  current: string,
  verdict: Verdict | undefined,
): { readonly number: string; readonly verdict?: Verdict } {
  const number = verdict?.documents.find((each) => isSame(each, name))?.release;
  const rollback = verdict?.rollback?.documents.find((each) => isSame(each, name))?.release;
  return number !== undefined && (number === current || rollback === current)
    ? { number, verdict }
    : { number: current };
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
