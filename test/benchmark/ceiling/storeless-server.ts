// A gRPC server without a store. It responds to each Range with the same key, and to each Put when it is durable.
// Arguments: the file for its writes and, for a follower, the leader's peer port. It sends its ports to its parent.
import { GrpcServer, nodeRuntime, openPort } from '@conclave/grpc';
import { etcdserverpb as pb } from '@conclave/protocol';
import { BareFollower, BareLeader, BareLog } from './bare-replication.js';

export interface StorelessPorts {
  readonly client: number;
  readonly peer: number;
}

const header = { cluster_id: 2n ** 63n, member_id: 2n ** 63n, revision: 123_456n, raft_term: 7n };
const kvs = [{ key: Buffer.alloc(32), value: Buffer.alloc(256) }];
const found = pb.RangeResponse.encode(pb.RangeResponse.fromPartial({ header, kvs, count: 1n })).finish();
const written = pb.PutResponse.encode(pb.PutResponse.fromPartial({ header })).finish();

const [file, leaderPort] = process.argv.slice(2) as [string, string?];
const log = new BareLog(file);
const replica =
  leaderPort === undefined ? await BareLeader.listen(log) : await BareFollower.join(log, Number(leaderPort));
let puts = 0;

const server = new GrpcServer({
  onDefect: (error, where) => process.stderr.write(`${where}: ${String(error)}\n`),
});
server.register('/etcdserverpb.KV/Range', { kind: 'unary', handle: (_request, call) => call.respond(found) });
server.register('/etcdserverpb.KV/Put', {
  kind: 'unary',
  handle: (request, call) =>
    replica.propose(request, () => {
      puts++;
      call.respond(written);
    }),
});
// The revision counts the completed puts, as a store's does.
server.register('/etcdserverpb.Maintenance/Status', {
  kind: 'unary',
  handle: (_request, call) => {
    const status = pb.StatusResponse.fromPartial({ header: { ...header, revision: BigInt(puts) } });
    call.respond(pb.StatusResponse.encode(status).finish());
  },
});

const { local } = await openPort(
  nodeRuntime,
  { port: 0 },
  { http2: (pipe, head) => server.serve(pipe, head) },
);
const ports: StorelessPorts = { client: local.port, peer: replica instanceof BareLeader ? replica.port : 0 };
process.send?.(ports);
process.once('disconnect', () => process.exit(0));
