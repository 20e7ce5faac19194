import { type ClientTlsOptions } from '@conclave/grpc';
import { openCredentials } from '../credentials/member-credentials.js';
import { type EngineOptions } from '../engine/engine-options.js';
import { type Logger } from '../engine/platform/logger.js';
import { type Meter } from '../engine/platform/meter.js';
import { type ServerOptions } from '../options/server-options.js';
import { openDirectories } from './directory-access.js';
import { askOverNetwork, resolveMembership, type StartingMembership } from './membership.js';
import { createNodePlatform, type NodePlatform } from './node-platform.js';
import { StorageThreads } from './storage-threads.js';

/** The storage of a member, with its identity. */
export interface MemberHome {
  readonly platform: NodePlatform;
  readonly membership: StartingMembership;
  /** Settings that suit this storage better than the defaults. */
  readonly storage?: Pick<EngineOptions, 'walBatchBytes'> & Partial<Pick<EngineOptions, 'walSegmentBytes'>>;
}

export interface HomeDependencies {
  readonly logger: Logger;
  readonly registry: Meter;
  readonly threads?: StorageThreads | undefined;
  /** Gives the TLS options for a connection to another member. */
  readonly peerTls: () => ClientTlsOptions;
}

/** Opens the storage of a member after its ports were bound. If it throws, it has closed everything again. */
export type OpenHome = (options: ServerOptions, parts: HomeDependencies) => Promise<MemberHome>;

/** Opens the data directory on a disk of this machine. @throws as `resolveMembership` does. */
export const openDiskHome: OpenHome = async (options, parts) => {
  const credentials = openCredentials(options);
  const { logger, registry, peerTls, threads = new StorageThreads() } = parts;
  const platform = createNodePlatform(options.quotaBytes, credentials, threads, logger, registry);
  try {
    const membership = await resolveMembership(options, logger, askOverNetwork(peerTls));
    for (const warning of openDirectories(options)) logger.warn(warning);
    return { platform, membership };
  } catch (error) {
    await platform.close();
    throw error;
  }
};
