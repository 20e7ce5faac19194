import { CenterError, type StoreUsage } from '@conclave/center-api';
import { formatBytes } from '@conclave/config-model';
import { tableLines } from '../../table.js';
import { counted } from '../base/changes.js';
import { requireEnv } from '../base/known-names.js';
import { type ConfigSession } from '../base/session.js';

/** `conclave config usage`: who uses the store. All environments share it, so only an explicit `--env` narrows the list. */
export async function usage(session: ConfigSession, { env }: { readonly env?: string }): Promise<void> {
  if (env !== undefined) await requireEnv(session, env);
  const { usage: all, members } = await session.center.cluster();
  if (all === undefined)
    throw new CenterError({
      code: 'invalid',
      message:
        'this config center does not report usage; pass the URL of an up-to-date Conclave member as --center',
    });
  const apps = all.apps.filter((each) => env === undefined || each.env === env);
  const [largest] = members
    .flatMap(({ report }) => report ?? [])
    .sort((a, b) => b.databaseBytes - a.databaseBytes);
  const { databaseBytes = 0, quotaBytes = 0 } = largest ?? {};
  const rows = apps.map((each) => [
    each.app,
    each.env,
    formatBytes(each.bytes),
    String(each.writesPerSecond),
    formatBytes(each.bytesPerSecond),
    String(each.connections),
    String(each.watches),
    each.isLimited ? 'writes rejected' : 'ok',
  ]);
  const prefixes = (all.prefixes ?? []).map(({ prefix, bytes, isLimited }) => [
    prefix,
    formatBytes(bytes),
    isLimited === true ? 'writes rejected' : 'ok',
  ]);
  session.show({ ...all, apps, databaseBytes, quotaBytes }, () => [
    `store: ${formatBytes(databaseBytes)}${quotaBytes > 0 ? ` of ${formatBytes(quotaBytes)}` : ''}, ${forecast(all)}`,
    ...(rows.length === 0
      ? ['no app that you can view uses the store with an app token']
      : tableLines(['APP', 'ENV', 'SIZE', 'WRITES/S', 'BYTES/S', 'CONNECTIONS', 'WATCHES', 'STATE'], rows)),
    ...(prefixes.length === 0
      ? []
      : ['', ...tableLines(['PREFIX (WRITER UNKNOWN)', 'SIZE', 'STATE'], prefixes)]),
  ]);
  if (!all.isComplete)
    session.terminal.tell('sizes are incomplete: the members are still counting after a restart');
}

function forecast({ fullInSeconds, compactsEarly, growthBytesPerSecond }: StoreUsage): string {
  if (fullInSeconds !== undefined) return `full in about ${roughly(fullInSeconds)} at the recent growth rate`;
  if (compactsEarly) return 'history is compacted early';
  if (growthBytesPerSecond === undefined) return 'a forecast needs an hour of data';
  return growthBytesPerSecond > 0 ? 'no quota' : 'not growing';
}

function roughly(seconds: number): string {
  if (seconds >= 2 * 86_400) return counted(Math.round(seconds / 86_400), 'day');
  if (seconds >= 2 * 3_600) return counted(Math.round(seconds / 3_600), 'hour');
  return counted(Math.ceil(seconds / 60), 'minute');
}
