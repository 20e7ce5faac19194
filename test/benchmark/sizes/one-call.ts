import { type Stage, type Work } from './job.js';
import { Wire } from './wire.js';

/** Prepares a job that is one call. Encoding the request and decoding the answer are not measured. */
export async function oneCall(
  stage: Stage,
  method: string,
  request: { finish(): Uint8Array },
  count: (answer: Uint8Array) => number | Promise<number>,
): Promise<Work> {
  const wire = await new Wire(stage).connected();
  const bytes = request.finish();
  return async () => {
    const answer = await wire.call(`/etcdserverpb.${method}`, bytes);
    return () => count(answer);
  };
}
