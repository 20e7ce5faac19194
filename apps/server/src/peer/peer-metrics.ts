import {
  doublingBuckets,
  type Counter,
  type Gauge,
  type Histogram,
  type Labels,
  type Meter,
} from '../engine/platform/meter.js';
import { type MemberId } from '../engine/raft/message.js';

/** The metrics of one other member. */
export interface PeerInstruments {
  readonly sentBytes: Counter;
  readonly receivedBytes: Counter;
  readonly sendFailures: Counter;
  readonly receiveFailures: Counter;
  readonly roundTrip: Histogram;
  readonly active: Gauge;
  readonly disconnected: Counter;
}

/** From 0.1 ms to 3.2768 s, each twice the one before, as in etcd. */
const roundTripBuckets = doublingBuckets(0.0001, 16);

/** From 0.1 s to 51.2 s, and from 1 ms to 8.192 s, each twice the one before, as in etcd. */
const saveBuckets = doublingBuckets(0.1, 10);
const syncBuckets = doublingBuckets(0.001, 14);

/** Metrics of the network between members, under etcd's names. */
export class PeerMetrics {
  readonly heartbeatSendFailures: Counter;
  readonly snapshotsSent: Counter;
  readonly snapshotsFailed: Counter;
  readonly snapshotsReceived: Counter;
  /**
   * The seconds from the first byte of a received snapshot until it is durable, and those of the last step
   * alone.
   */
  readonly snapshotSave: Histogram;
  readonly snapshotSync: Histogram;
  private readonly byPeer = new Map<MemberId, PeerInstruments>();

  constructor(
    private readonly meter: Meter,
    private readonly self: MemberId,
  ) {
    this.heartbeatSendFailures = meter.counter(
      'etcd_server_heartbeat_send_failures_total',
      'Heartbeats of the leader that could not be sent to a member.',
    );
    this.snapshotsSent = meter.counter(
      'etcd_network_snapshot_send_success',
      'Snapshots that were sent completely.',
    );
    this.snapshotsFailed = meter.counter(
      'etcd_network_snapshot_send_failures',
      'Snapshots that could not be sent.',
    );
    this.snapshotsReceived = meter.counter(
      'etcd_network_snapshot_receive_success',
      'Snapshots that were received completely.',
    );
    this.snapshotSave = meter.histogram(
      'etcd_snap_db_save_total_duration_seconds',
      'The total latency distributions of v3 snapshot save.',
      saveBuckets,
    );
    this.snapshotSync = meter.histogram(
      'etcd_snap_db_fsync_duration_seconds',
      'The latency distributions of fsyncing .snap.db file.',
      syncBuckets,
    );
  }

  of(peer: MemberId): PeerInstruments {
    let instruments = this.byPeer.get(peer);
    if (instruments === undefined) {
      instruments = this.make(peer.toString(16));
      this.byPeer.set(peer, instruments);
    }
    return instruments;
  }

  private make(peer: string): PeerInstruments {
    const { meter } = this;
    const to = { To: peer };
    const from = { From: peer };
    const between = { Local: this.self.toString(16), Remote: peer };
    const counter = (name: string, help: string, labels: Labels): Counter =>
      meter.counter(`etcd_network_${name}_total`, help, labels);
    return {
      sentBytes: counter('peer_sent_bytes', 'Bytes sent to members.', to),
      receivedBytes: counter('peer_received_bytes', 'Bytes received from members.', from),
      sendFailures: counter('peer_sent_failures', 'Messages to members that were dropped.', to),
      receiveFailures: counter('peer_received_failures', 'Messages from members that were rejected.', from),
      roundTrip: meter.histogram(
        'etcd_network_peer_round_trip_time_seconds',
        'Round trips between members, on the connection that carries heartbeats.',
        roundTripBuckets,
        to,
      ),
      active: meter.gauge('etcd_network_active_peers', 'Connections to members that are open.', between),
      disconnected: counter('disconnected_peers', 'Connections to members that were lost.', between),
    };
  }
}
