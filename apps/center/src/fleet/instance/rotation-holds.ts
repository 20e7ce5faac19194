import { type Rotation, type RotationUse } from '@conclave/center-api';
import {
  currentKey,
  decodeCurrent,
  encodeSegment,
  formatRef,
  type NamespaceId,
  parseRef,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { decodeVerdictRow, openVerdictRoot, type VerdictRow } from '../verdict/verdict-row.js';
import { VerdictRows } from '../verdict/verdict-rows.js';
import { type InForceByName } from './taken-releases.js';

/** The reasons to keep a replaced value that no report shows. */
export interface Holds {
  /** The namespaces, as `app/namespace`, whose current release can still be undone without a user's decision. */
  readonly baking: ReadonlySet<string>;
  /** By the number of the release that has replaced the value. */
  readonly byRelease: ReadonlyMap<string, Extract<RotationUse, 'work-failed' | 'rolled-back'> | undefined>;
}

/**
 * Reads whether a replaced value may be needed again. It reads the store, because separate watches can deliver a release
 * before its open verdict, or the end of a verdict before its rollback.
 */
@Injectable()
export class RotationHolds {
  constructor(
    private readonly client: StoreClient,
    private readonly verdicts: VerdictRows,
  ) {}

  /** @param names the namespaces in which its readers have seen values replaced. */
  async of(
    id: NamespaceId,
    rotations: readonly Pick<Rotation, 'release' | 'isSecret'>[],
    names: ReadonlySet<string>,
    inForce: InForceByName,
  ): Promise<Holds> {
    const releases = [...new Set(rotations.map(({ release }) => release))];
    // In this order, a verdict that fails in between is still seen as pending.
    const baking = await this.baking(id, names, inForce);
    const holds = releases.map(async (release) => {
      const hasSecret = rotations.some((each) => each.release === release && each.isSecret);
      return [release, await this.holdOf(id, release, hasSecret)] as const;
    });
    return { baking, byRelease: new Map(await Promise.all(holds)) };
  }

  private async baking(
    id: NamespaceId,
    names: ReadonlySet<string>,
    inForce: InForceByName,
  ): Promise<ReadonlySet<string>> {
    const { env } = id;
    const baking = new Set<string>();
    const open = await this.client.kv.range(`${openVerdictRoot}${encodeSegment(env, 'env')}/`, {
      prefix: true,
    });
    for (const { state, policy, documents } of open.entries.flatMap(
      ({ text }) => decodeVerdictRow(text) ?? [],
    )) {
      if (state !== 'pending') continue;
      for (const name of documents.map(formatRef))
        if (name === formatRef(id) || policy.rollBack !== 'never') baking.add(name);
    }
    // A verdict that is no longer open may have ended in a rollback that the watch has not delivered yet.
    const checks = [...names].map(async (name) => {
      const known = inForce.get(name)?.current;
      const entry = known && (await this.client.kv.get(currentKey({ env, ...parseRef(name) })));
      if (entry && decodeCurrent(entry.text).release !== known.release) baking.add(name);
    });
    await Promise.all(checks);
    return baking;
  }

  private async holdOf(
    id: NamespaceId,
    release: string,
    hasSecret: boolean,
  ): Promise<'work-failed' | 'rolled-back' | undefined> {
    const head = await readRelease(this.client, id, BigInt(release));
    if (head === undefined) return undefined;
    if (hasSecret && head.restores !== undefined) return 'rolled-back';
    const [verdict] = await this.verdicts.of([{ id, head }]);
    return verdict !== undefined && hasFailedWork(verdict.row) ? 'work-failed' : undefined;
  }
}

/** Other failures stay in the reports for as long as they last. */
function hasFailedWork({
  requests,
  laterFailure,
  expectErrors,
  cleared,
  mayBeIntended,
}: VerdictRow): boolean {
  if ((expectErrors ?? cleared) !== undefined) return false;
  const findings = [...(requests?.findings ?? []), ...(laterFailure?.findings ?? [])];
  return (
    mayBeIntended === true ||
    findings.some(
      ({ signal, doubt, isBrokenAddress }) =>
        isBrokenAddress === true || (signal === 'server-errors' && doubt !== 'already-failing'),
    )
  );
}
