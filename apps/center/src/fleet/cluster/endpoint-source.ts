import { CenterError, type ClusterMetrics, type OutOfServiceCause } from '@conclave/center-api';
import { type ClusterApi, type MemberInfo } from '@conclave/client';
import { type etcdserverpb } from '@conclave/protocol';
import { firstValueFrom } from 'rxjs';
import { isUnauthorized } from '../../platform/store/store-errors.js';
import {
  type ClusterSource,
  memberTimeoutMs,
  type ObservedAlarm,
  type ObservedCluster,
  type ObservedMember,
} from './cluster-source.js';

type MemberStatus = etcdserverpb.StatusResponse;
/** A member that denies its status to the center's user is still running. */
type Probe = MemberStatus | 'denied' | 'unreachable';

/** Observes a cluster with etcd's client API alone, for a standalone config center. */
export class EndpointSource implements ClusterSource {
  constructor(
    private readonly cluster: ClusterApi,
    private readonly wall: () => number,
  ) {}

  async observe(): Promise<ObservedCluster> {
    const members = await this.cluster.members({ linearizable: false });
    // An advertised URL can be unreachable from here, as behind a port mapping, while a configured one works.
    const configured = await firstValueFrom(this.cluster.endpoints$, { defaultValue: [] });
    const urls = new Set([...configured, ...members.flatMap(({ clientUrls }) => clientUrls)]);
    const probes = new Map(
      await Promise.all([...urls].map(async (url) => [url, await this.probe(url)] as const)),
    );
    const statuses = [...probes.values()]
      .filter((probe) => typeof probe !== 'string')
      .filter(({ header }) => members.some(({ id }) => id === header?.member_id));
    if (statuses.length === 0) throw noStatus([...probes.values()]);
    const [newest] = statuses
      .filter(({ leader }) => leader !== 0n)
      .sort((a, b) => Number(b.raftTerm - a.raftTerm));
    return {
      ...(newest === undefined ? {} : { leaderId: newest.leader.toString(16) }),
      members: members.map((member) => observedMember(member, statuses, probes)),
      alarms: [...new Set(statuses.flatMap(({ errors }) => errors))].flatMap(alarmsIn),
    };
  }

  metrics(): Promise<ClusterMetrics> {
    const now = this.wall();
    return Promise.resolve({ from: now, to: now, samples: [] });
  }

  private probe(url: string): Promise<Probe> {
    return this.cluster
      .call('status', {}, { endpoint: url, timeoutMs: memberTimeoutMs })
      .catch((error: unknown) => (isUnauthorized(error) ? 'denied' : 'unreachable'));
  }
}

/** Without any status, the leader and the alarms are unknown, and must not be reported as absent. */
function noStatus(probes: readonly Probe[]): CenterError {
  return probes.includes('denied')
    ? new CenterError({
        code: 'forbidden',
        message:
          'this cluster reports its status only to the role root, which the config center does not have; run `conclave status --cluster --user root` instead',
      })
    : new CenterError({
        code: 'unavailable',
        message:
          'no member reported its status; check that the members are running and that --endpoints lists them',
      });
}

function observedMember(
  { id, name, clientUrls, isLearner }: MemberInfo,
  statuses: readonly MemberStatus[],
  probes: ReadonlyMap<string, Probe>,
): ObservedMember {
  const member = { id: id.toString(16), name, clientUrls, isLearner };
  const status = statuses.find(({ header }) => header?.member_id === id);
  if (status === undefined)
    return { ...member, isReachable: clientUrls.some((url) => probes.get(url) === 'denied') };
  const outOfService = causeIn(status.errors);
  const report = {
    ...(outOfService === undefined ? {} : { outOfService }),
    ...(status.errors.some((error) => error.includes('has damaged data')) ? { isDamaged: true } : {}),
    version: status.version,
    commitIndex: Number(status.raftIndex),
    appliedIndex: Number(status.raftAppliedIndex),
    // etcd 3.4 and 3.5 do not report their quota, and count the whole file against it.
    ...(status.dbSizeQuota > 0n
      ? { databaseBytes: Number(status.dbSizeInUse), quotaBytes: Number(status.dbSizeQuota) }
      : { databaseBytes: Number(status.dbSize) }),
  };
  return { ...member, isReachable: true, report };
}

function causeIn(errors: readonly string[]): OutOfServiceCause | undefined {
  const causes: readonly OutOfServiceCause[] = ['stalled', 'lagging', 'full', 'damaged'];
  return causes.find((cause) => errors.some((error) => error.includes(`out of service (${cause})`)));
}

/** A status lists each alarm as `memberID:123 alarm:NOSPACE`, and omits a member ID of 0. */
function alarmsIn(error: string): ObservedAlarm[] {
  const [, memberId = '0', kind] = /^(?:memberID:(\d+)\s+)?alarm:(\w+)/.exec(error) ?? [];
  return kind === undefined ? [] : [{ memberId: BigInt(memberId).toString(16), kind }];
}
