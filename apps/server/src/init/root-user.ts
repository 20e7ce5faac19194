import { readFileSync } from 'node:fs';
import { type IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { dirname, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { readLink } from '@conclave/center/member';
import { readConfigFile } from '../options/config-file.js';
import { flagTable, type OptionName } from '../options/flag-table.js';
import { OptionsError } from '../options/options-error.js';
import { administratorLinkOf } from '../start/administrator-link.js';
import { InitError } from './init-error.js';

const pollMs = 250;
/** The first request waits for the config center, which may take 120 s to start. */
const requestTimeoutMs = 150_000;

interface LocalMember {
  readonly url: string;
  readonly ca: string[];
  readonly linkFile: string;
}

export interface RootRequest {
  readonly configFile: string;
  readonly timeoutMs: number;
  readonly now: () => number;
  readonly readPassword: () => Promise<string>;
  readonly onWait: () => void;
}

/**
 * Creates root with the one-time link of the member on this machine, and returns the member's URL. Access to the
 * data directory is the credential, so the cluster never accepts an anonymous setup.
 */
export async function createRoot(options: RootRequest): Promise<string> {
  const { now, timeoutMs } = options;
  const member = readMember(options.configFile);
  await waitForLink(member, options);
  const password = await options.readPassword();
  const deadline = now() + timeoutMs;
  for (;;) {
    // The link may have been replaced during the prompt.
    const link = await waitForLink(member, options);
    const { status, body } = await post(member, '/api/v1/securing/administrator', { link, password }).catch(
      (error: Error) => {
        throw new Error(
          `the request to ${member.url} failed (${error.message}); run the command again, which reports whether root exists`,
        );
      },
    );
    if (status < 300) return member.url;
    // The first request starts the config center.
    if (status !== 503 || now() >= deadline)
      throw new Error(`cannot create root: ${body.message ?? `status ${status}`}`);
    await delay(pollMs);
  }
}

async function waitForLink(member: LocalMember, { now, timeoutMs, onWait }: RootRequest): Promise<string> {
  const deadline = now() + timeoutMs;
  for (let attempt = 0; ; attempt++) {
    const status = await post(member, '/v3/auth/status', {}, 2_000).catch((error: Error) => error);
    if (!(status instanceof Error)) {
      if (status.body.enabled === true)
        throw new InitError('root already exists', 'change its password with `conclave user passwd root`');
      const link = readLink(readIfExists(member.linkFile) ?? '');
      if (link !== undefined) return link.secret;
    }
    if (now() >= deadline) {
      const cause = status instanceof Error ? status.message : `no link in ${member.linkFile}`;
      throw new InitError(
        `${member.url} is not ready (${cause})`,
        "start a majority of the members, and check this member's log",
      );
    }
    if (attempt === 0) onWait();
    await delay(pollMs);
  }
}

function readMember(file: string): LocalMember {
  const content = readIfExists(file);
  if (content === undefined)
    throw new InitError(`${file} does not exist`, "run this on a member's machine, or pass --config-file");
  const { given, mistakes } = readConfigFile(file, content);
  if (mistakes.length > 0) throw new OptionsError(mistakes);
  const value = (name: OptionName): string => {
    const entry = given.get(name);
    if (entry === undefined)
      throw new InitError(`${file} has no ${flagTable[name].flag}`, 'pass a file that conclave init wrote');
    return entry.text;
  };
  const path = (name: OptionName): string => resolve(dirname(file), value(name));
  return {
    url: value('advertiseClientUrls').split(',')[0]!,
    // The root of an external CA is at the end of the certificate file.
    ca: [path('peerTrustedCaFile'), path('certFile')].map((each) => readFileSync(each, 'utf8')),
    linkFile: administratorLinkOf(path('dataDir')),
  };
}

function readIfExists(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    throw new InitError(`cannot read ${file} (${code})`, "run this with sudo, or as the member's user");
  }
}

interface JsonResponse {
  readonly status: number;
  readonly body: { readonly enabled?: boolean; readonly message?: string };
}

async function post(
  { url, ca }: LocalMember,
  path: string,
  body: object,
  timeout = requestTimeoutMs,
): Promise<JsonResponse> {
  const headers = { 'content-type': 'application/json', 'conclave-author': 'person root' };
  const response = await new Promise<IncomingMessage>((done, fail) => {
    const sent = request(new URL(path, url), { method: 'POST', ca, headers, timeout, agent: false }, done);
    sent.on('timeout', () => sent.destroy(new Error('timed out')));
    sent.on('error', fail).end(JSON.stringify(body));
  });
  return { status: response.statusCode!, body: JSON.parse(await text(response)) as JsonResponse['body'] };
}
