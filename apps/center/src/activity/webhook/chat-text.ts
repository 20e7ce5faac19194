import { Buffer } from 'node:buffer';
import { type WebhookPayload } from '@conclave/center-api';

const titles: Readonly<Record<WebhookPayload['type'], string>> = {
  'release.published': 'release published',
  'release.rolled_back': 'release rolled back',
  'release.failed': 'release failed on instances',
  'release.concluded': 'release concluded',
  'rollout.promoted': 'rollout promoted',
  'rollout.aborted': 'rollout aborted',
  'approval.requested': 'approval requested',
  'approval.granted': 'approval granted',
  'approval.rejected': 'approval rejected',
  'approval.withdrawn': 'approval request withdrawn',
  'job.unhealthy': 'scheduled job needs attention',
  'job.recovered': 'scheduled job recovered',
  'webhook.test': 'test message',
};

/** WeCom's 2,048 bytes are the lowest limit of all services. The remainder is for the count of omitted lines. */
const bytesMax = 2_000;
const namespacesMax = 20;
const nameLengthMax = 64;
const fullwidthOffset = 0xfee0;
const oneDotLeader = '\u2024';

/** The lines of a chat message. The first begins with "Conclave", so that a bot can require that keyword. */
export function chatLines({ type, timestamp, data }: WebhookPayload): readonly string[] {
  const { env, by, namespaces, affected = [] } = data;
  const title = `Conclave: ${titles[type]}${env === undefined ? '' : ` in ${plainText(env)}`}`;
  const details = Object.entries({
    Verdict: data.verdict === 'working' ? 'no errors seen' : data.verdict,
    Rollout: data.rolloutId,
    [data.verdict === undefined ? 'Reason' : 'Not rolled back']: data.reason,
    Request: data.approvalId,
  });
  const footer = [
    ...details.flatMap(([label, value]) => (value === undefined ? [] : `${label}: ${plainText(value)}`)),
    `By: ${plainText(by.name)}${by.verified ? '' : ' (unverified)'}`,
    `Time: ${timestamp.slice(0, 19).replace('T', ' ')} UTC`,
  ];
  const all = [
    ...(data.job === undefined ? [] : [jobLine(data.job)]),
    ...namespaces.map(namespaceLine),
    ...affected.map((ref) => `${namespaceLine(ref)}, inherited values`),
  ];
  const listed = all.slice(0, namespacesMax);
  while (listed.length > 0 && Buffer.byteLength([title, ...listed, ...footer].join('\n')) > bytesMax)
    listed.pop();
  const omitted = all.length - listed.length;
  return [title, ...listed, ...(omitted === 0 ? [] : [`and ${omitted} more`]), ...footer];
}

function jobLine({ app, name, count }: NonNullable<WebhookPayload['data']['job']>): string {
  const others = count > 1 ? ` and ${count - 1} more` : '';
  return `${app === undefined ? '' : `${plainText(app)}/`}${plainText(name)}${others}`;
}

function namespaceLine({ app, namespace, release }: WebhookPayload['data']['namespaces'][number]): string {
  return `${plainText(app)}/${plainText(namespace)}${release === undefined ? '' : `, release ${release}`}`;
}

/**
 * Chat services find mentions, tags and host names even in text messages, and not all have an escape syntax.
 * So the characters that could form them are replaced with ones that look similar.
 */
function plainText(name: string): string {
  const characters = [...name];
  const short = characters.length > nameLengthMax ? `${characters.slice(0, nameLengthMax).join('')}…` : name;
  return short
    .replace(/[\p{C}\p{Z}]/gu, ' ')
    .replace(/[.。．｡]/g, oneDotLeader)
    .replace(/[<>&@#:/\\*~`[\]{}|]/g, (mark) => String.fromCharCode(mark.charCodeAt(0) + fullwidthOffset));
}
