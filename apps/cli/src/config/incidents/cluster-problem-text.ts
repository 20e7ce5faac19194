import { type ClusterProblem } from '@conclave/center-api';
import { counted } from '../base/changes.js';

/** A cluster problem with its next step, in one line. A newer center can report a kind that is unknown here. */
export function clusterProblemText(problem: ClusterProblem): string {
  switch (problem.kind) {
    case 'no-leader':
      return 'there is no leader; start the stopped members, and check the network between them';
    case 'corrupt':
      return `member ${problem.member} has a CORRUPT alarm, so writes are rejected; run: conclave endpoint hashkv --cluster`;
    case 'no-space':
      return `member ${problem.member} has a NOSPACE alarm, so writes are rejected; free disk space, and run: conclave alarm recover`;
    case 'open-access':
      return `member ${problem.member} gives other machines full access without credentials; enable authentication in the console's settings, or start it with --require-auth=false`;
    case 'keyring-on-data-disk':
      return `the keyring of member ${problem.member} is on its data disk, so backups alone cannot restore secrets; copy center/master.keys from its data directory to another disk, and set --center-keyring`;
    case 'unreachable':
      return `member ${problem.member} is unreachable; check its process and network`;
    case 'damaged-data':
      return `member ${problem.member} has damaged data; run: conclave status --cluster`;
    case 'all-damaged':
      return 'every member has damaged data, so none can repair itself; follow "Data corruption" in the troubleshooting guide';
    case 'out-of-service':
      return `member ${problem.member} is out of service (${problem.cause}); run: conclave status --cluster`;
    case 'clock-skew':
      return `the clock of member ${problem.member} differs by ${problem.seconds} s; synchronize all members with NTP`;
    case 'quota':
      return `member ${problem.member} uses ${problem.percent}% of its storage quota; run: conclave alarm recover`;
    case 'app-limited':
      return `writes of ${problem.app} in ${problem.env} are rejected because the store is nearly full; run: conclave config usage`;
    case 'early-compaction':
      return 'history is compacted early because the store is nearly full; run: conclave config usage';
    case 'certificate-expiring':
      return `member ${problem.member} has a certificate that expires within ${counted(problem.days, 'day')}; renew it`;
    case 'certificate-expired':
      return `member ${problem.member} has an expired certificate; renew it before you restart anything`;
    case 'backup-overdue':
      return `the backups of member ${problem.member} are overdue; search its log for "scheduled backup failed"`;
    default:
      return `${(problem as ClusterProblem).kind}; see the Cluster page of the console`;
  }
}
