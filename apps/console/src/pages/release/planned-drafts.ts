import {
  changeCount,
  type ChangedSetting,
  changedSettings,
  type ChangedValue,
  type NamespaceState,
  type ReleaseOutcome,
} from '@conclave/center-api';
import { isSame } from '../../data/taking.js';
import { isAbortedAt } from '../../features/rollout/aborted-paths.js';

export interface DraftPart {
  readonly changes: readonly ChangedValue[];
  readonly settings: readonly ChangedSetting[];
}

/** What a release takes from one draft. */
export interface PlannedDraft extends DraftPart {
  readonly state: NamespaceState;
  /** The number of released changes; 0 when the release leaves out the namespace. */
  readonly count: number;
  /** The changes of an aborted rollout, and those that cannot be released without them. */
  readonly aborted?: DraftPart;
}

/** The dry run decides what is released. Until it responds, and for users who cannot run it, the draft's marks do. */
export function plannedDraft(
  state: NamespaceState,
  outcome: ReleaseOutcome | undefined,
  includeAborted: boolean,
): PlannedDraft {
  const whole = { changes: state.draft?.changes ?? [], settings: changedSettings(state) };
  const marks = outcome?.withheld?.find((each) => isSame(each, state)) ?? state.draft?.aborted;
  const isAborted = marks === undefined ? (): boolean => false : isAbortedAt(marks);
  const marked = split(whole, isAborted, ({ setting }) => setting === 'extends' && marks?.extends === true);
  const isWhole = marks === undefined || includeAborted;
  const released = outcome === undefined ? (isWhole ? whole : marked.others) : releasedIn(outcome, state);
  const count = released.changes.length + released.settings.length || (isWhole ? changeCount(state) : 0);
  const aborted = isWhole ? marked.matching : remainder(whole, released);
  return { state, ...released, count, ...(marks && { aborted }) };
}

function releasedIn({ documents }: ReleaseOutcome, state: NamespaceState): DraftPart {
  const { changes = [], settings = [] } = documents.find((each) => isSame(each, state)) ?? {};
  return { changes, settings };
}

function remainder(whole: DraftPart, { changes, settings }: DraftPart): DraftPart {
  const paths = new Set(changes.map(({ path }) => path));
  return split(
    whole,
    (path) => paths.has(path),
    ({ setting }) => settings.some((each) => each.setting === setting),
  ).others;
}

function split(
  { changes, settings }: DraftPart,
  hasPath: (path: string) => boolean,
  hasSetting: (setting: ChangedSetting) => boolean,
): Readonly<Record<'matching' | 'others', DraftPart>> {
  const part = (isMatch: boolean): DraftPart => ({
    changes: changes.filter(({ path }) => hasPath(path) === isMatch),
    settings: settings.filter((setting) => hasSetting(setting) === isMatch),
  });
  return { matching: part(true), others: part(false) };
}
