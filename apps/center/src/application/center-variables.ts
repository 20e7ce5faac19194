import { ConfigModule, ConfigService } from '@nestjs/config';
import { NestFactory } from '@nestjs/core';
import {
  proxyBypassProblem,
  type ProxySettings,
  proxyUrlProblem,
} from '../platform/outgoing/proxy-settings.js';

interface ProxyFlags {
  readonly proxy?: string;
  /** Comma-separated hosts. */
  readonly proxyBypass?: string;
}

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * Reads the proxy of `conclave center` from its flags, or else from its variables. It loads no `.env` file, which
 * belongs to the application in the working directory.
 *
 * @throws Error (rejects) that names the invalid flag or variable.
 */
export async function readProxySettings(flags: ProxyFlags): Promise<ProxySettings | undefined> {
  const config = await ConfigModule.forRoot({
    ignoreEnvFile: true,
    skipProcessEnv: true,
    validate: (variables: Variables) => ({ proxy: proxyOf(flags, variables) }),
  });
  const context = await NestFactory.createApplicationContext(config, { logger: false });
  const proxy = context.get(ConfigService).get<ProxySettings>('proxy');
  await context.close();
  return proxy;
}

function proxyOf({ proxy, proxyBypass }: ProxyFlags, variables: Variables): ProxySettings | undefined {
  const url = proxy ?? variables['CONCLAVE_CENTER_PROXY'];
  if (!url) return undefined;
  check(proxy === undefined ? 'CONCLAVE_CENTER_PROXY' : '--proxy', proxyUrlProblem(url));
  const hosts = proxyBypass ?? variables['CONCLAVE_CENTER_PROXY_BYPASS'] ?? '';
  const bypass = hosts.split(/[\s,]+/).filter(Boolean);
  check(
    proxyBypass === undefined ? 'CONCLAVE_CENTER_PROXY_BYPASS' : '--proxy-bypass',
    proxyBypassProblem(bypass),
  );
  return { url, bypass };
}

function check(source: string, problem: string | undefined): void {
  if (problem !== undefined) throw new Error(`${source}: ${problem}`);
}
