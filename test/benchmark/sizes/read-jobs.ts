import { decodeWatchResponse, etcdserverpb as pb } from '@conclave/protocol';
import { once } from 'node:events';
import { type IncomingMessage, request as httpRequest } from 'node:http';
import { filledRange, fillKeys, inLanes, keyFolder } from './filling.js';
import { type Job, type Stage, type Work } from './job.js';
import { oneCall } from './one-call.js';
import { Wire } from './wire.js';

const overKeys = { usualSize: 10_000, fill: fillKeys };
const newestFirst = {
  sort_target: pb.RangeRequest_SortTarget.MOD,
  sort_order: pb.RangeRequest_SortOrder.DESCEND,
};

/** The jobs in which the server reads much. */
export const readJobs: readonly Job[] = [
  { name: 'server: range of keys', ...overKeys, prepare: range },
  { name: 'server: range, sorted by revision', ...overKeys, prepare: (stage) => range(stage, newestFirst) },
  {
    name: 'server: range in a read-only transaction',
    ...overKeys,
    prepare: (stage) => rangeInTxn(stage, []),
  },
  {
    name: 'server: range in a writing transaction',
    ...overKeys,
    prepare: (stage) => rangeInTxn(stage, [put(stage)]),
  },
  { name: 'server: compare over a range', ...overKeys, prepare: compareOverRange },
  { name: 'server: range of values of 100 KB', usualSize: 100, fill: fillLargeValues, prepare: range },
  { name: 'server: range as JSON', ...overKeys, prepare: rangeAsJson },
  { name: 'server: watch catching up', ...overKeys, prepare: watchCatchingUp },
];

function fillLargeValues({ client, size }: Stage): Promise<void> {
  const value = Buffer.alloc(100_000, 'v');
  return inLanes(size, 8, (at) => client.kv.put(`${keyFolder}${at}`, value));
}

function put({ prefix }: Stage): pb.RequestOp {
  return {
    request: { $case: 'request_put', value: pb.PutRequest.create({ key: Buffer.from(`${prefix}mark`) }) },
  };
}

function range(stage: Stage, order: Partial<pb.RangeRequest> = {}): Promise<Work> {
  const request = pb.RangeRequest.encode(pb.RangeRequest.create({ ...filledRange(stage), ...order }));
  return oneCall(stage, 'KV/Range', request, (answer) => pb.RangeResponse.decode(answer).kvs.length);
}

function rangeInTxn(stage: Stage, writes: readonly pb.RequestOp[]): Promise<Work> {
  const read: pb.RequestOp = {
    request: { $case: 'request_range', value: pb.RangeRequest.create(filledRange(stage)) },
  };
  const request = pb.TxnRequest.encode({ compare: [], success: [...writes, read], failure: [] });
  return oneCall(stage, 'KV/Txn', request, (answer) => {
    const { response } = pb.TxnResponse.decode(answer).responses[writes.length];
    return response?.$case === 'response_range' ? response.value.kvs.length : 0;
  });
}

/** The compare holds for every key, so the server must look at all of them. */
function compareOverRange(stage: Stage): Promise<Work> {
  const exists: pb.Compare = {
    ...filledRange(stage),
    result: pb.Compare_CompareResult.GREATER,
    target: pb.Compare_CompareTarget.VERSION,
    target_union: { $case: 'version', value: 0n },
  };
  const request = pb.TxnRequest.encode({ compare: [exists], success: [put(stage)], failure: [] });
  return oneCall(stage, 'KV/Txn', request, (answer) =>
    pb.TxnResponse.decode(answer).succeeded ? stage.size : 0,
  );
}

function rangeAsJson(stage: Stage): Work {
  const { key, range_end } = filledRange(stage);
  const body = JSON.stringify({ key: key.toString('base64'), range_end: range_end.toString('base64') });
  const headers = stage.token === undefined ? {} : { authorization: stage.token };
  return async () => {
    const request = httpRequest(`http://${stage.address}/v3/kv/range`, { method: 'POST', headers }).end(body);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const chunks = (await response.toArray()) as Buffer[];
    return () => (JSON.parse(Buffer.concat(chunks).toString()) as { kvs?: unknown[] }).kvs?.length ?? 0;
  };
}

async function watchCatchingUp(stage: Stage): Promise<Work> {
  const wire = await new Wire(stage).connected();
  const value = pb.WatchCreateRequest.create({ ...filledRange(stage), start_revision: 1n, fragment: true });
  return () =>
    new Promise((resolve, reject) => {
      const stream = wire.stream('/etcdserverpb.Watch/Watch');
      let events = 0;
      stream.onEnd = (error) => reject(error ?? new Error('the watch has ended'));
      stream.onMessage = (message) => {
        const response = decodeWatchResponse(message);
        events += response.events.length;
        if (response.canceled || events >= stage.size) resolve(() => events);
      };
      stream.send(pb.WatchRequest.encode({ request_union: { $case: 'create_request', value } }).finish());
    });
}
