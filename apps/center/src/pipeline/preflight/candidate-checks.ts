import { Injectable } from '@nestjs/common';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { BegunChecks, candidateIdOf } from './begun-checks.js';
import { CheckExchange, type CheckRequest } from './check-exchange.js';
import { type AttemptOptions, GroupAttempt, type GroupResponse } from './group-attempt.js';
import { type InstanceGroup } from './instance-groups.js';

/** The report of a crashed instance ends with its lease, after at most 15 s. */
export const reportEndMs = 16_000;

/** A group is absent when the store has failed. */
export type GroupResponses = ReadonlyMap<InstanceGroup, GroupResponse>;

/** Sends candidates to one instance of each group of an app. Every check that runs user code with them starts here. */
@Injectable()
export class CandidateChecks {
  constructor(
    private readonly exchange: CheckExchange,
    private readonly begun: BegunChecks,
    private readonly clock: CenterClock,
  ) {}

  async run(
    request: CheckRequest,
    groups: readonly InstanceGroup[],
    options: AttemptOptions,
  ): Promise<GroupResponses> {
    const { exchange, begun, clock } = this;
    const candidateId = candidateIdOf(request.candidates);
    const responses = new Map<InstanceGroup, GroupResponse>();
    const checks = batchesOf(groups).map((batch) =>
      exchange.open(request, async (check) => {
        const notes = await begun.list({ env: request.env, app: request.app }, groups.length);
        const context = { ...options, request, candidateId, check, exchange, begun, clock };
        const attempts = batch.map(async (group) => {
          responses.set(group, await new GroupAttempt(context, group).run(notes));
        });
        // One group's failure must not close the check under the others.
        await Promise.allSettled(attempts);
        await Promise.all(attempts);
      }),
    );
    await Promise.all(checks);
    return responses;
  }
}

/** Groups share one copy of the candidates. A check has one key for each instance ID, so a shared ID needs its own check. */
function batchesOf(groups: readonly InstanceGroup[]): readonly (readonly InstanceGroup[])[] {
  const sharesId = ({ targets }: InstanceGroup): boolean =>
    targets.some(({ name, instanceId }) => name !== instanceId);
  const batches = [
    groups.filter((group) => !sharesId(group)),
    ...groups.filter(sharesId).map((one) => [one]),
  ];
  return batches.filter(({ length }) => length > 0);
}
