import {
  type InstanceNamespace,
  type InstanceVersion,
  reportedVersion,
  runningVersion,
} from '@conclave/center-api';
import { type Say } from '../../texts/texts.js';

/** The number in the report of an instance that names no release, for example while it is starting. */
const noRelease = '0';

/** Such as `release 5`. The draft of a trial or rollout has no number until it is released. */
export function versionText(version: InstanceVersion | undefined, say: Say): string {
  if (version === undefined || version === noRelease) return say('notReported');
  return version === 'draft' ? say('runsDraft') : say('release', { number: version });
}

/** The version after a namespace's name, such as the `5` of `billing 5`. It is empty if there is none. */
export function shortVersionText(version: InstanceVersion | undefined, say: Say): string {
  if (version === undefined || version === noRelease) return '';
  return version === 'draft' ? say('runsDraftInChip') : version;
}

/** What an instance runs instead of the version that it has rejected; undefined if it has kept none. */
export function keptText(running: InstanceNamespace, say: Say): string | undefined {
  const kept = runningVersion(running);
  if (kept === undefined || kept === reportedVersion(running)) return undefined;
  return kept === 'draft' ? say('stillRunsDraft') : say('stillRuns', { number: kept });
}
