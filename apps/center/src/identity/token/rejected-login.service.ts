import { type RejectedLogin, type RejectedLogins } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { append } from '../../platform/namespace/link-graph.js';
import { Member } from '../../platform/runtime/runtime.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { type LoginRejections, loginRejectionsPath } from './login-rejections.js';
import { placeOf } from './token-names.js';

const addressesMax = 5;

/** The rejected logins of the app tokens that a caller can view. */
@Injectable()
export class RejectedLoginService {
  private pending: Promise<readonly LoginRejections[]> | undefined;

  constructor(
    private readonly member: Member,
    private readonly tombstones: Tombstones,
  ) {}

  /** The latest first. @param app default: all apps. */
  async list(principal: Principal, env: string, app?: string): Promise<RejectedLogins> {
    principal.checkAnyRole();
    if (!this.member.isPresent || this.member.remote !== undefined) return { isRecorded: false, logins: [] };
    const [rejections, deletions] = await Promise.all([this.read(), this.tombstones.read()]);
    const byUser = new Map<string, LoginRejections[]>();
    for (const each of rejections) append(byUser, each.user, each);
    const logins = [...byUser].flatMap(([token, ofMembers]) => {
      const place = placeOf(token);
      if (place === undefined || place.env !== env || (app !== undefined && place.app !== app)) return [];
      if (!principal.may('viewer', place) || deletions.hides(place)) return [];
      return { ...place, token, ...totalOf(ofMembers) };
    });
    return { isRecorded: true, logins: logins.sort((a, b) => b.lastAt - a.lastAt) };
  }

  /** Concurrent callers share one round of requests to the members. */
  private read(): Promise<readonly LoginRejections[]> {
    return (this.pending ??= this.member
      .call(loginRejectionsPath, new Uint8Array(0))
      .then((bytes) => JSON.parse(new TextDecoder().decode(bytes)) as readonly LoginRejections[])
      .finally(() => (this.pending = undefined)));
  }
}

function totalOf(ofMembers: readonly LoginRejections[]): Omit<RejectedLogin, 'env' | 'app' | 'token'> {
  const latestFirst = ofMembers.flatMap(({ addresses }) => addresses).sort((a, b) => b.at - a.at);
  return {
    count: ofMembers.reduce((sum, { count }) => sum + count, 0),
    firstAt: Math.min(...ofMembers.map(({ firstAt }) => firstAt)),
    lastAt: Math.max(...ofMembers.map(({ lastAt }) => lastAt)),
    addresses: [...new Set(latestFirst.map(({ address }) => address))].slice(0, addressesMax),
  };
}
