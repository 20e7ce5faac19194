import { type AppUsage, type PrefixUsage, type StoreUsage } from '@conclave/center-api';
import { type ReactElement, useState } from 'react';
import { type Say, useTexts } from '../../texts/texts.js';
import { formatBytes, formatNumber, formatRoughTime } from './units.js';

const shownAtFirst = 10;

/** Shows who uses the store, and when it will be full. */
export function UsageByApp({ usage }: { readonly usage: StoreUsage }): ReactElement {
  const { say, language } = useTexts();
  const [showsAll, setShowsAll] = useState(false);
  const { apps, isComplete, prefixes = [] } = usage;
  const shown = apps.filter(({ isLimited }, at) => showsAll || isLimited || at < shownAtFirst);
  const rows = [...shown, ...prefixes].sort((a, b) => b.bytes - a.bytes);
  return (
    <section className="app-usage" aria-label={say('usageByApp')}>
      <h2 className="section">{say('usageByApp')}</h2>
      <p className="dim">
        {forecast(usage, say, language)}{' '}
        {say(!isComplete ? 'usageCounting' : apps.length + prefixes.length === 0 ? 'usageNone' : 'usageHint')}
      </p>
      {apps.length + prefixes.length > 0 && (
        <div className="sheet stacked">
          <table>
            <thead>
              <tr>
                <th style={{ width: '34%' }}>{say('usageApp')}</th>
                <th>{say('storage')}</th>
                <th style={{ width: '24%' }}>{say('usageWrites')}</th>
                <th>{say('usageConnections')}</th>
                <th>{say('watchers')}</th>
              </tr>
            </thead>
            <tbody>
              {rows.map((each) =>
                'prefix' in each ? (
                  <PrefixRow key={each.prefix} usage={each} />
                ) : (
                  <UsageRow key={JSON.stringify([each.env, each.app])} usage={each} />
                ),
              )}
            </tbody>
          </table>
        </div>
      )}
      {shown.length < apps.length && (
        <button type="button" onClick={() => setShowsAll(true)}>
          {say('usageShowAll', { apps: apps.length })}
        </button>
      )}
    </section>
  );
}

function UsageRow({ usage }: { readonly usage: AppUsage }): ReactElement {
  const { say, language } = useTexts();
  return (
    <tr className={usage.isLimited ? 'wrong' : undefined}>
      <td>
        {usage.app} <span className="chip">{usage.env}</span>{' '}
        {usage.isLimited && <span className="chip bad">{say('usageLimited')}</span>}
      </td>
      <td data-label={say('storage')}>{formatBytes(usage.bytes, language)}</td>
      <td data-label={say('usageWrites')}>
        {formatNumber(usage.writesPerSecond, language)}/s · {formatBytes(usage.bytesPerSecond, language)}/s
      </td>
      <td data-label={say('usageConnections')}>{formatNumber(usage.connections, language)}</td>
      <td data-label={say('watchers')}>{formatNumber(usage.watches, language)}</td>
    </tr>
  );
}

function PrefixRow({
  usage: { prefix, bytes, isLimited = false },
}: {
  readonly usage: PrefixUsage;
}): ReactElement {
  const { say, language } = useTexts();
  return (
    <tr className={isLimited ? 'wrong' : undefined}>
      <td>
        <code>{prefix}</code> <span className="chip">{say('usageUnknownWriter')}</span>{' '}
        {isLimited && <span className="chip bad">{say('usageLimited')}</span>}
      </td>
      <td data-label={say('storage')} colSpan={4}>
        {formatBytes(bytes, language)}
      </td>
    </tr>
  );
}

function forecast(
  { fullInSeconds, compactsEarly, growthBytesPerSecond }: StoreUsage,
  say: Say,
  language: string,
): string {
  if (fullInSeconds !== undefined)
    return say('usageFullIn', { time: formatRoughTime(fullInSeconds, language) });
  if (compactsEarly) return say('usageCompactsEarly');
  if (growthBytesPerSecond === undefined) return say('usageMeasuring');
  return say(growthBytesPerSecond > 0 ? 'usageNoQuota' : 'usageSteady');
}
