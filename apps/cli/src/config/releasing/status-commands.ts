import { CenterError, type ReleaseSummary, type StoreRestore } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { tableLines } from '../../table.js';
import { changedSettingLines, changeLines, effectiveLines } from '../base/changes.js';
import { requireEnv } from '../base/known-names.js';
import { lostDuringWait } from './lost-instances.js';
import { pollIntervalMs, progressLine } from './release-progress.js';
import { type ConfigSession } from '../base/session.js';
import { utcTime } from '../base/times.js';
import { namespaceOf, positiveInteger } from '../base/words.js';
import { verdictWord } from './verdict-lines.js';

/** `conclave config history`: the releases of a namespace, newest first. */
export async function history(
  session: ConfigSession,
  ref: string,
  {
    limit,
    changed,
    release,
  }: { readonly limit: string; readonly changed?: string; readonly release?: string },
): Promise<void> {
  if (release !== undefined) return showRelease(session, ref, positiveInteger('--release', release));
  const only = changed === undefined ? {} : { changed };
  const name = namespaceOf(ref, session.env);
  const releases = await session.center.releases(name, {
    limit: Number(positiveInteger('--limit', limit)),
    ...only,
  });
  if (releases.length === 0) {
    await requireEnv(session, session.env);
    // Rejects an unknown namespace.
    await session.center.namespace(name);
  }
  session.show(releases, () =>
    tableLines(
      ['RELEASE', 'TIME (UTC)', 'AUTHOR', 'COMMENT'],
      releases.flatMap((each) => [...(each.storeRestores ?? []).map(restoreRow), releaseRow(each)]),
    ),
  );
}

function releaseRow(summary: ReleaseSummary): string[] {
  const { release, releasedAt, releasedBy, comment, restores, restoredTo, isInForce, isUnapproved } = summary;
  const origin = restoredTo === undefined ? restores && `rollback to ${restores}` : restoredText(restoredTo);
  const marks = [
    ...(isInForce ? ['current'] : []),
    ...(isUnapproved ? ['unapproved'] : []),
    ...(summary.verdict ? [verdictWord(summary.verdict, summary.afterVerdict)] : []),
  ];
  return [
    [release, ...marks.map((mark) => `(${mark})`)].join(' '),
    utcTime(releasedAt),
    releasedBy.name,
    [origin, comment].filter(Boolean).join(': '),
  ];
}

export function restoredText(at: number): string {
  return `restore to ${new Date(at).toISOString()}`;
}

async function showRelease(session: ConfigSession, ref: string, number: string): Promise<void> {
  const detail = await session.center.releaseDetail(namespaceOf(ref, session.env), number);
  const { releasedBy, releasedAt, comment, changes, settings, effective } = detail;
  session.show(detail, () => [
    `release ${number} of ${refText(detail)} by ${releasedBy.name}, ${utcTime(releasedAt)} UTC${comment && `: ${comment}`}`,
    ...(detail.restoredTo === undefined ? [] : [restoredText(detail.restoredTo)]),
    ...changeLines(changes, Infinity),
    ...changedSettingLines(settings),
    ...effectiveLines({ documents: [detail], effective }, Infinity),
  ]);
}

function restoreRow({ at, backupAt }: StoreRestore): string[] {
  const note =
    backupAt === undefined
      ? 'store recovered from a single member; recent releases may be lost'
      : `store restored from the backup of ${utcTime(backupAt)}; later releases were undone`;
  return ['-', utcTime(at), '-', note];
}

/**
 * `conclave config watch`: prints a line for each release, and for each change of the instances that run it,
 * until the program ends.
 */
export async function watch(session: ConfigSession, ref: string): Promise<void> {
  const name = namespaceOf(ref, session.env);
  // A namespace may be watched before it exists, so an unknown name is only a notice.
  await session.center.namespace(name).catch((error: unknown) => {
    if (!(error instanceof CenterError) || error.code !== 'not-found') throw error;
    session.terminal.tell(error.message);
  });
  for (let told = ''; !session.terminal.isOutputClosed; await session.terminal.wait(pollIntervalMs)) {
    // Instances that are already missing say nothing about the next release.
    const progress = lostDuringWait(await session.center.progress(name), -Infinity);
    const line = `release ${progress.release}  ${progressLine(progress)}`;
    if (line !== told) session.show(progress, () => [line]);
    told = line;
  }
}
