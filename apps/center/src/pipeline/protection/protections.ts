import { CenterError } from '@conclave/center-api';
import { type Entry, type Revision } from '@conclave/client';
import { encodeSegment, type ReleaseRow } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { StoreClient } from '../../platform/runtime/runtime.js';

/** It is stored separately from the environment's row. */
export function protectionKey(env: string): string {
  return `/conclave/protection/${encodeSegment(env, 'env')}`;
}

export interface ProtectionRow {
  /** The revision at which protection began. */
  readonly since: Revision;
  readonly allowsEmergency: boolean;
}

export function encodeProtection(allowsEmergency: boolean): string {
  return JSON.stringify({ version: 1, ...(allowsEmergency && { allowsEmergency }) });
}

/** The key alone protects, so an unreadable value only closes the emergency path. */
export function protectionOf({ createRevision: since, text }: Entry): ProtectionRow {
  try {
    return { since, allowsEmergency: (JSON.parse(text) as Partial<ProtectionRow>).allowsEmergency === true };
  } catch {
    return { since, allowsEmergency: false };
  }
}

/** Looks up whether an environment is protected, with one read. It does not authorize. */
@Injectable()
export class Protections {
  constructor(private readonly client: StoreClient) {}

  /** Undefined for an unprotected environment. */
  async read(env: string): Promise<ProtectionRow | undefined> {
    const entry = await this.client.kv.get(protectionKey(env));
    return entry === null ? undefined : protectionOf(entry);
  }

  /** The revision at which protection began; undefined for an unprotected environment. */
  async since(env: string): Promise<Revision | undefined> {
    return (await this.read(env))?.since;
  }

  /** @throws CenterError `forbidden` (rejects) in a protected environment, unless the caller has logged in. */
  async checkLogin({ user }: Principal, env: string): Promise<void> {
    if (user === undefined && (await this.since(env)) !== undefined) throw noLogin(env);
  }
}

export function noLogin(env: string): CenterError {
  const message =
    `'${env}' is protected, and this config center has no login; nothing was changed; ` +
    'enable authentication, and use a member or `conclave center --login`';
  return new CenterError({ code: 'forbidden', message });
}

export function emergencyDenied(obstacle: string): CenterError {
  const message = `${obstacle}; nothing was changed; request approval for this restore instead`;
  return new CenterError({ code: 'forbidden', reason: 'emergency-denied', message });
}

/** True for a release that was written under protection, but not through the approval gate. */
export function isUnapproved(
  { createRevision }: Pick<Entry, 'createRevision'>,
  { approval }: Pick<ReleaseRow, 'approval'>,
  since: Revision | undefined,
): boolean {
  return since !== undefined && createRevision > since && approval === undefined;
}
