// A gRPC server without a store. It answers each Range with the same bytes, and each Put after one write and one sync in
// its own thread. Its argument is a file for these writes, and it sends its port to its parent.
import { fdatasyncSync, openSync, writeSync } from 'node:fs';
import { GrpcServer, nodeRuntime, openPort } from '@conclave/grpc';
import { etcdserverpb as pb } from '@conclave/protocol';

const header = { cluster_id: 2n ** 63n, member_id: 2n ** 63n, revision: 123_456n, raft_term: 7n };
const kvs = [{ key: Buffer.alloc(32), value: Buffer.alloc(256) }];
const found = pb.RangeResponse.encode(pb.RangeResponse.fromPartial({ header, kvs, count: 1n })).finish();
const written = pb.PutResponse.encode(pb.PutResponse.fromPartial({ header })).finish();

// The file has its blocks already, like a segment of the log.
const fileBytes = 4 * 2 ** 20;
const file = openSync(process.argv[2], 'w');
for (let filled = 0; filled < fileBytes;) filled += writeSync(file, Buffer.alloc(65_536));
fdatasyncSync(file);
let offset = 0;

const server = new GrpcServer({
  onDefect: (error, where) => process.stderr.write(`${where}: ${String(error)}\n`),
});
server.register('/etcdserverpb.KV/Range', { kind: 'unary', handle: (_request, call) => call.respond(found) });
server.register('/etcdserverpb.KV/Put', {
  kind: 'unary',
  handle: (request, call) => {
    if (offset + request.length > fileBytes) offset = 0;
    offset += writeSync(file, request, 0, request.length, offset);
    fdatasyncSync(file);
    call.respond(written);
  },
});

const { local } = await openPort(
  nodeRuntime,
  { port: 0 },
  { http2: (pipe, head) => server.serve(pipe, head) },
);
process.send?.(local.port);
process.once('disconnect', () => process.exit(0));
