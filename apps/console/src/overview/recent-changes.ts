import { type ActivityEntry, type TimelineRelease } from '@conclave/center-api';

export type RecentChange =
  | { readonly inherited: TimelineRelease }
  | {
      readonly entry: ActivityEntry;
      /** Another team has changed the app since then, so undoing this entry would miss the last change. */
      readonly isSuperseded: boolean;
    };

/** They change no value. Open requests and jobs' problems are under "Needs attention". An applied request has its release's row. */
const nonChanges: readonly string[] = [
  'approval-requested',
  'approval-granted',
  'job-unhealthy',
  'job-recovered',
];

/** Both lists are newest first, and so is the result. */
export function recentChanges(
  activity: readonly ActivityEntry[],
  inherited: readonly TimelineRelease[],
): readonly RecentChange[] {
  const timeOf = (change: RecentChange): number => ('entry' in change ? change.entry : change.inherited).at;
  const isSuperseded = ({ at, releases = [] }: ActivityEntry): boolean =>
    inherited.some(
      (row) => row.at >= at && row.effective.some(({ app }) => releases.some((each) => each.app === app)),
    );
  const changes = activity.filter(({ action }) => !nonChanges.includes(action));
  return [
    ...inherited.map((row) => ({ inherited: row })),
    ...(changes.length > 0 ? changes : activity).map((entry) => ({
      entry,
      isSuperseded: isSuperseded(entry),
    })),
  ].sort((a, b) => timeOf(b) - timeOf(a));
}
