/** Why a member is out of service. The names appear in logs, metrics and APIs. */
export type ServiceCause = 'stalled' | 'lagging' | 'full' | 'damaged';

/** What is wrong, and the next step. */
export const causeDetails: Readonly<Record<ServiceCause, string>> = {
  stalled: 'its disk does not complete syncs; check the disk and the kernel log',
  lagging: 'it does not keep up with the other members; check its peer network and its disk',
  full: 'its disk is full; free space on it',
  damaged: 'its data is damaged or differs from the majority; wait until it has a snapshot from the leader',
};

/** The CLI and standalone config centers recognize `out of service (CAUSE)` in a member's status. */
export function outOfServiceText(member: string, cause: ServiceCause): string {
  return `member ${member} is out of service (${cause}): ${causeDetails[cause]}`;
}
