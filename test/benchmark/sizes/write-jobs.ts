import { etcdserverpb as pb } from '@conclave/protocol';
import { password } from '../secured-user.js';
import { countKeys, filledRange, fillKeys, keyFolder } from './filling.js';
import { type Job, type Stage, type Work } from './job.js';
import { oneCall } from './one-call.js';
import { Wire } from './wire.js';

const usualSize = 10_000;

/** The jobs in which the server changes much, or refuses to. */
export const writeJobs: readonly Job[] = [
  { name: 'server: refused transaction of puts', usualSize, prepare: refusedTxn },
  {
    name: 'server: delete of a prefix',
    usualSize,
    fill: fillKeys,
    prepare: (stage) => deletePrefix(stage, false),
  },
  {
    name: 'server: delete with prev_kv',
    usualSize,
    fill: fillKeys,
    prepare: (stage) => deletePrefix(stage, true),
  },
  { name: 'server: compaction of old values', usualSize, fill: fillTwice, prepare: compaction },
];

/** The keys are short, so that the request is refused for its operations and not for its bytes. */
async function refusedTxn(stage: Stage): Promise<Work> {
  const success = Array.from({ length: stage.size }, (_, at): pb.RequestOp => {
    const key = Buffer.from(at.toString(36));
    return { request: { $case: 'request_put', value: pb.PutRequest.create({ key }) } };
  });
  const call = await oneCall(
    stage,
    'KV/Txn',
    pb.TxnRequest.encode({ compare: [], success, failure: [] }),
    () => 0,
  );
  return () =>
    call().catch((error: unknown) => {
      if (!String(error).includes('too many operations')) throw error;
      return () => stage.size;
    });
}

function deletePrefix(stage: Stage, prev_kv: boolean): Promise<Work> {
  const request = pb.DeleteRangeRequest.encode({ ...filledRange(stage), prev_kv });
  return oneCall(stage, 'KV/DeleteRange', request, (answer) => {
    const { deleted, prev_kvs } = pb.DeleteRangeResponse.decode(answer);
    return prev_kv ? prev_kvs.length : Number(deleted);
  });
}

async function fillTwice(stage: Stage): Promise<void> {
  await fillKeys(stage);
  await fillKeys(stage);
  await stage.client.kv.put('filled', '');
}

async function compaction(stage: Stage): Promise<Work> {
  const revision = (await stage.client.kv.get('filled'))?.modRevision ?? 0n;
  const request = pb.CompactionRequest.encode({ revision, physical: true });
  // Only root may compact.
  const token = stage.token && (await rootToken(stage));
  return oneCall({ ...stage, token }, 'KV/Compact', request, () => countKeys(stage, keyFolder));
}

async function rootToken({ address }: Stage): Promise<string> {
  const wire = new Wire({ address });
  const login = pb.AuthenticateRequest.encode({ name: 'root', password }).finish();
  const answer = await wire.call('/etcdserverpb.Auth/Authenticate', login).finally(() => wire.close());
  return pb.AuthenticateResponse.decode(answer).token;
}
