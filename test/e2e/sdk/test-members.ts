import { afterAll, onTestFinished } from 'vitest';
import { type MemberKind } from '../../members/member-process.js';
import { Fixture } from '../../members/member-fixture.js';

/** Starts a member for the current test, which may kill it or enable authentication. */
export async function ownMember(kind: MemberKind, flags: readonly string[] = []): Promise<Fixture> {
  const fixture = await Fixture.start(kind, { flags });
  onTestFinished(() => fixture.end());
  return fixture;
}

/**
 * Shares one member of each kind between the sequential tests of a file. Each test finds it without keys and leases,
 * but at any revision, and perhaps compacted.
 */
export function shareMembers(): (kind: MemberKind) => Promise<Fixture> {
  const fixtures = new Map<MemberKind, Fixture>();
  afterAll(() => Promise.all([...fixtures.values()].map((fixture) => fixture.end())));
  return async (kind) => {
    const fixture = fixtures.get(kind) ?? (await Fixture.start(kind));
    fixtures.set(kind, fixture);
    onTestFinished(() => fixture.clear());
    return fixture;
  };
}
