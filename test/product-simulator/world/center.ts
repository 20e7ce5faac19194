import { type JobStatus } from '@conclave/center-api';
import { type TransportError } from '@conclave/client';
import { GrpcError } from '@conclave/grpc';
import { etcdserverpb as pb } from '@conclave/protocol';
import { WebhookSender } from '../../../apps/center/src/activity/webhook/webhook-sender.js';
import {
  clusterSourcePaths,
  type ObservedCluster,
} from '../../../apps/center/src/fleet/cluster/cluster-source.js';
import { loginRejectionsPath } from '../../../apps/center/src/identity/token/login-rejections.js';
import { MasterKeyring } from '../../../apps/center/src/pipeline/keys/master-keyring.js';
import { memberKeyringsPath } from '../../../apps/center/src/pipeline/keys/member-keyring.js';
import { Jobs } from '../../../apps/center/src/platform/jobs/jobs.js';
import { failureOfCall } from '../../../apps/center/src/platform/member/member-calls.js';
import { type Member } from '../../../apps/center/src/platform/runtime/runtime.js';
import { CohortWrites } from '../../../apps/center/src/release/rollout/cohort-writes.js';
import { openTestCenter, type TestCenter } from '../../../apps/center/src/testing/test-center.js';
import { trackSignInWork } from '../../identity/real-work.js';
import { masterKeys } from './cast.js';
import { Connection } from './connection.js';
import { type LeaderChange } from './store.js';
import { Process } from './time.js';
import { type World } from './world.js';

/** A fault that occurs when the store has applied a later write of a center. */
export interface PendingFault {
  readonly kind: 'lose-response' | 'kill' | LeaderChange;
  /** The number of writes that succeed before. */
  writes: number;
}

const report = { version: '1', commitIndex: 1, appliedIndex: 1, databaseBytes: 1 };
const cluster = {
  connectedId: '1',
  leaderId: '1',
  members: [{ id: '1', name: 'member', isLearner: false, clientUrls: [], peerUrls: [], report }],
  alarms: [],
} as unknown as ObservedCluster;

/** One config center. Its keyring file and its webhook receivers are in memory, because real I/O would not replay. */
export class Center {
  readonly process: Process;
  /** Resolves when the center is killed. */
  readonly killed: Promise<undefined>;
  application!: TestCenter;
  private readonly connection: Connection;
  private onKilled = (): void => undefined;

  private constructor(private readonly world: World) {
    this.process = new Process(world.time);
    this.killed = new Promise((resolve) => (this.onKilled = () => resolve(undefined)));
    this.connection = new Connection(world.store.nextMember(), this.process, {
      isOwn: true,
      losesResponse: (path, request) => this.losesResponse(path, request),
    });
  }

  static async start(world: World): Promise<Center> {
    const center = new Center(world);
    const { process, connection } = center;
    const draw = world.newRandom('center');
    center.application = await openTestCenter(connection.client(draw), {
      hasRoutes: true,
      wall: () => process.wall(),
      clock: process,
      random: { bytes: (count) => Buffer.from(Array.from({ length: count }, () => draw.below(256))) },
      member: center.member(),
      providers: world.identities.issuer,
      keyring: { file: 'master.keys' },
      onDefect: (error) => world.notify('onDefect', error),
    });
    const { app } = center.application;
    app.get(MasterKeyring).keys = () => Promise.resolve(masterKeys);
    app.get(WebhookSender).post = ({ url, body }) => {
      world.notify('onWebhook', new URL(url).pathname.slice(1), body);
      return Promise.resolve({ delivered: true, status: 200 });
    };
    // The fleet is small. With both sizes, a rollout can change between lists and shards.
    if (world.newRandom('shards').below(2) === 0) app.get(CohortWrites).shardSize = 1;
    trackSignInWork(center.application, world.time.realWork);
    world.plant?.center?.(center.application, world);
    await app.getHttpAdapter().getInstance().ready();
    return center;
  }

  jobs(): readonly JobStatus[] {
    return this.application.app.get(Jobs).statuses();
  }

  kill(): void {
    this.connection.kill();
    this.onKilled();
  }

  private member(): Member {
    const call: Member['call'] = async (path, request) => {
      if (path === clusterSourcePaths.observe) {
        const leaderId = String(this.world.store.leader?.state.memberId ?? 0);
        return Buffer.from(JSON.stringify({ ...cluster, leaderId }));
      }
      if (path === memberKeyringsPath) return Buffer.from('[]');
      if (path === loginRejectionsPath) return Buffer.from(JSON.stringify(this.world.store.rejectedLogins()));
      try {
        return await this.connection.unary(path, request, { metadata: {}, timeoutMs: 8_000 });
      } catch (error) {
        const { code, message } = error as TransportError;
        throw failureOfCall(new GrpcError(code, message));
      }
    };
    return { isPresent: true, call };
  }

  private losesResponse(path: string, request: Uint8Array): boolean {
    const { pendingFault: fault } = this.world;
    if (fault === undefined || !isWrite(path, request) || fault.writes-- > 0) return false;
    this.world.pendingFault = undefined;
    if (fault.kind === 'election' || fault.kind === 'transfer') {
      this.world.changeLeader(fault.kind);
      return false;
    }
    this.world.faultedAt = this.world.time.now;
    this.world.disturb(`fault: ${fault.kind}`);
    if (fault.kind === 'kill') this.kill();
    return true;
  }
}

function isWrite(path: string, request: Uint8Array): boolean {
  if (!path.endsWith('/Txn')) return /(Put|DeleteRange|Add|Delete|Grant\w*|Revoke\w*)$/.test(path);
  return pb.TxnRequest.decode(request).success.some((each) => each.request?.$case !== 'request_range');
}
