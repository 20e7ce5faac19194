// The process with the long polls of poll-times.ts. It sends one message whenever all of them have a new response.
import { Agent, get } from 'node:http';

export interface PollTask {
  readonly url: string;
  readonly tokens: readonly string[];
  readonly polls: number;
}

export type PollReport = { readonly completedAt: number; readonly sequences: readonly number[] };

const { url, tokens, polls } = JSON.parse(process.env['POLL_TASK'] ?? '') as PollTask;
const agent = new Agent({ keepAlive: true, maxFreeSockets: polls });
const etags: string[] = [];

function poll(at: number): Promise<string> {
  const headers = { authorization: `Bearer ${tokens[at % tokens.length]}`, 'if-none-match': etags[at] ?? '' };
  return new Promise((resolve, reject) => {
    get(`${url}&instance=pod-${at}`, { agent, headers }, (response) => {
      let body = '';
      response.setEncoding('utf8').on('data', (chunk: string) => (body += chunk));
      response.on('end', () => {
        etags[at] = response.headers.etag ?? '';
        if (response.statusCode === 200) resolve(body);
        else reject(new Error(`a poll failed with status ${response.statusCode}: ${body}`));
      });
    }).on('error', reject);
  });
}

process.on('message', () => {
  void Promise.all(Array.from({ length: polls }, (_, at) => poll(at))).then((bodies) => {
    const completedAt = Date.now();
    const sequences = [...new Set(bodies)].map((body) => (JSON.parse(body) as { sequence: number }).sequence);
    process.send?.({ completedAt, sequences } satisfies PollReport);
  });
});
process.on('disconnect', () => process.exit(0));
