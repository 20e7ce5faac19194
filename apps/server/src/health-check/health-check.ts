import { readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { bindAddress, type HostUrl } from '../options/listen-url.js';
import { readOptions, type ServerOptions } from '../options/server-options.js';
import { optionsDisk } from '../start/options-disk.js';
import { findMember } from './member-process.js';

const timeoutMs = 4_000;
/** Both wildcard listeners accept IPv4, whereas `::1` does not exist where IPv6 is disabled. */
const reachable: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '127.0.0.1' };

/**
 * `conclave healthcheck`, for containers: asks the member that runs beside it whether it lives. Where it
 * listens, and with which certificates, is read from the flags and the environment that it runs with.
 *
 * @param pid The member's process, or its parent. The first process of a container is 1.
 * @returns What is wrong; undefined when it lives. A member lives while others are away, and as a learner.
 */
export async function checkHealth(pid: number): Promise<string | undefined> {
  const member = findMember(pid);
  if (member === undefined) return `process ${pid} is not a conclave server, and has not started one`;
  process.chdir(member.workingDirectory);
  const { options } = readOptions({ argv: member.argv, env: member.env, disk: optionsDisk });
  const url = [...options.listenMetricsUrls, ...options.listenClientHttpUrls, ...options.listenClientUrls][0];
  if (url === undefined) return 'the member has no client URL';
  return ask(url, options);
}

function ask(url: HostUrl, options: ServerOptions): Promise<string | undefined> {
  const address = bindAddress(url);
  const place =
    url.socket === undefined
      ? { host: reachable[address] ?? address, port: url.port }
      : { socketPath: url.socket };
  // The global agent uses the environment's proxy if NODE_USE_ENV_PROXY is set.
  const target = { ...place, path: '/livez', timeout: timeoutMs, agent: false };
  return new Promise((resolve) => {
    const request =
      url.scheme === 'https' ? httpsRequest({ ...target, ...tlsOf(options) }) : httpRequest(target);
    request.on('response', (response) => {
      response.resume();
      resolve(
        response.statusCode === 200 ? undefined : `${url.text}/livez responded with ${response.statusCode}`,
      );
    });
    request.on('timeout', () => {
      resolve(`${url.text}/livez did not respond within ${timeoutMs} ms`);
      request.destroy();
    });
    request.on('error', (error) => resolve(isRefusal(error) ? undefined : error.message));
    request.end();
  });
}

/**
 * Whose certificate the member shows is not asked: it is the process beside this one. It gets its own, should
 * it want one.
 */
function tlsOf({ tls }: ServerOptions): RequestOptions {
  const own =
    tls?.clientCertAuth !== true ? {} : { cert: readFileSync(tls.certFile), key: readFileSync(tls.keyFile) };
  return { ...own, rejectUnauthorized: false };
}

/** A member that refuses our certificate, which may be one for servers only, has answered. */
function isRefusal(error: Error): boolean {
  return 'code' in error && /^ERR_SSL_.*ALERT/.test(String(error.code));
}
