import { type ClusterMember, type MemberReport } from '@conclave/center-api';
import { When } from '../../parts/when.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { formatBytes, formatMs } from './units.js';

export function MemberCard({
  member,
  isConnected,
  isStale,
}: {
  readonly member: ClusterMember;
  readonly isConnected: boolean;
  /** True if the status could not be reloaded. The member may have died since. */
  readonly isStale: boolean;
}) {
  const { say, language } = useTexts();
  const { id, name, role, clientUrls, isReachable, unreachableSince, report, lag = 0 } = member;
  const isServing = isReachable && report?.outOfService === undefined;
  const health = isServing && report?.isDamaged !== true ? 'good' : 'bad';
  const tone = !isServing ? 'bad' : role === 'leader' ? 'good' : '';
  const state = isServing ? (`role_${role}` as const) : isReachable ? 'outOfService' : 'unreachable';
  return (
    <section className="panel member" aria-label={name}>
      <div className="head row">
        <span className={`dot ${isStale ? 'wait' : health}`} />
        <h2 className="cut" title={name}>
          {name}
        </h2>
        <span className="grow small faint cut">{isConnected && say('thisMember')}</span>
        <span className={`chip ${isStale ? '' : tone}`}>{say(isStale ? 'valueUnknown' : state)}</span>
      </div>
      <p className="address mono">{clientUrls.length === 0 ? say('notStarted') : clientUrls.join('\n')}</p>
      <dl className="body">
        <dt>ID</dt>
        <dd className="mono">{id}</dd>
        {report !== undefined && <Details report={report} lag={lag} />}
      </dl>
      {report === undefined && (
        <p className="body dim">
          {isReachable
            ? say('noReport')
            : unreachableSince === undefined
              ? say('noResponse')
              : say('unreachableSince', { time: clock(unreachableSince, language) })}
        </p>
      )}
    </section>
  );
}

function Details({ report, lag }: { readonly report: MemberReport; readonly lag: number }) {
  const { say, language } = useTexts();
  const { version, databaseBytes, quotaBytes, syncP99Ms, backup } = report;
  const used = formatBytes(databaseBytes, language);
  // Only a member's own report includes backups. In it, a missing latency means that nothing was written.
  const noLatency = backup === undefined ? 'valueUnknown' : 'noRecentWrites';
  return (
    <>
      <dt>{say('memberVersion')}</dt>
      <dd>{version}</dd>
      <dt>{say('lag')}</dt>
      <dd>{say('lagEntries', { count: lag })}</dd>
      <dt>{say('storage')}</dt>
      <dd>
        {quotaBytes === undefined || quotaBytes === 0
          ? say(quotaBytes === 0 ? 'usedNoQuota' : 'usedQuotaUnknown', { used })
          : say('usedOfQuota', { used, quota: formatBytes(quotaBytes, language) })}
      </dd>
      <dt>{say('syncLatency')}</dt>
      <dd>{syncP99Ms === undefined ? say(noLatency) : formatMs(syncP99Ms, language)}</dd>
      <dt>{say('lastBackup')}</dt>
      <dd>
        {backup?.lastSuccessAt !== undefined ? (
          <When at={backup.lastSuccessAt} />
        ) : (
          say(
            backup === undefined
              ? 'valueUnknown'
              : backup.isEnabled
                ? 'backup_never'
                : 'backup_not-configured',
          )
        )}
      </dd>
    </>
  );
}
