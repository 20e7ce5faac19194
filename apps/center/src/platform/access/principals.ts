import { fullGrant, parseGrant, type Profile, rootRole, userKind } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { type Account, Accounts } from '../member/accounts.js';
import { Principal } from './principal.js';
import { Profiles } from './profiles.js';
import { type LoggedIn } from './sessions.js';

/** Computes what an authenticated user can do. Roles are read for each request, and never copied into a session. */
@Injectable()
export class Principals {
  constructor(
    private readonly accounts: Accounts,
    private readonly profiles: Profiles,
  ) {}

  /** Without `terms`, a person has the groups of their last sign-in. */
  async of(
    { user, terms }: Pick<LoggedIn, 'user' | 'terms'>,
    account: Account,
    isLatest: boolean,
  ): Promise<Principal> {
    const kind = userKind(user);
    const profile = kind === 'person' ? await this.profileOf(user, terms?.groups, isLatest) : undefined;
    const ofGroups = profile === undefined ? [] : await this.accounts.rolesOfAll(profile.groups, account);
    // With the root role, a pipeline could create a user who approves.
    const roles = [...new Set([...account.roles, ...ofGroups])].filter(
      (role) => kind !== 'pipeline' || role !== rootRole,
    );
    const isRoot = roles.includes(rootRole);
    const grants = isRoot ? [fullGrant] : roles.flatMap((role) => parseGrant(role) ?? []);
    const actor = terms?.run && ({ kind: 'program', name: user, verified: true, run: terms.run } as const);
    return new Principal(
      user,
      grants,
      isRoot,
      actor,
      terms && { roles, profile, expiresAt: terms.expiresAt },
    );
  }

  /** A group that a later sign-in no longer has is also removed from the person's earlier sessions. */
  private async profileOf(
    user: string,
    recorded: readonly string[] | undefined,
    isLatest: boolean,
  ): Promise<Profile> {
    const last = await this.profiles.of(user, isLatest);
    if (last === undefined) return { groups: [] };
    const { displayName, email, groups, groupsProblem } = last;
    const inSession = new Set(recorded ?? groups);
    return { displayName, email, groups: groups.filter((group) => inSession.has(group)), groupsProblem };
  }
}
