import { type IncomingMessage } from 'node:http';
import {
  type CanActivate,
  type ExecutionContext,
  HttpException,
  Inject,
  mixin,
  type OnModuleInit,
  type Type,
} from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { InvalidArgumentError, NotLeaderError } from '../../base/errors.js';
import { namesOf } from '../../base/unknown-options.js';
import { Connections } from '../module/connections.js';
import { applicationOf } from '../shutdown/application.js';
import { type LeaderRole } from './leader-role.js';
import { checkOptions } from '../module/option-checks.js';

export interface LeaderGuardOptions {
  /** The HTTP status of a follower's response. Default: 503. */
  readonly status?: number;
  /** Redirects (307) to the leader's `elections.advertiseUrl`, if known. Default: false. */
  readonly redirectToLeader?: boolean;
  /** `Retry-After` in seconds, sent with status 503 or 429. Default: 1. */
  readonly retryAfter?: number;
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

/** What the requests of Express and Fastify have in common. */
type Request = Pick<IncomingMessage, 'headers'>;

const optionNames = namesOf<LeaderGuardOptions>()({
  status: true,
  redirectToLeader: true,
  retryAfter: true,
  connection: true,
});

/**
 * Creates a guard that admits requests only while this instance is the leader. The instance joins the election.
 * Followers respond with an error status, or redirect to the leader with the same path and query. Outside HTTP, the
 * guard throws NotLeaderError.
 *
 * @throws InvalidArgumentError when `status` is not an HTTP error status.
 */
export function LeaderGuard(election: string, options: LeaderGuardOptions = {}): Type<CanActivate> {
  checkOptions('LeaderGuard()', options, optionNames);
  const { status = 503, redirectToLeader = false, retryAfter = 1, connection } = options;
  if (!Number.isInteger(status) || status < 400 || status > 599)
    throw new InvalidArgumentError(`LeaderGuard: status ${status} is not an error status (400 to 599)`);

  class LeaderGuardOfElection implements CanActivate, OnModuleInit {
    constructor(
      @Inject(Connections) private readonly connections: Connections,
      @Inject(HttpAdapterHost) private readonly http: HttpAdapterHost,
    ) {}

    onModuleInit(): void {
      this.role();
    }

    canActivate(context: ExecutionContext): boolean {
      const role = this.role();
      if (role.leadership !== undefined) return true;
      const message = `this instance does not lead '${election}'`;
      if (context.getType() !== 'http') throw new NotLeaderError(message, role.leader);
      this.refuse(context, role, message);
    }

    private refuse(context: ExecutionContext, role: LeaderRole, message: string): never {
      const { httpAdapter } = this.http;
      const response: unknown = context.switchToHttp().getResponse();
      const request = context.switchToHttp().getRequest<Request>();
      const leaderUrl = redirectToLeader ? this.otherUrl(role, request) : undefined;
      if (leaderUrl !== undefined) {
        const path = httpAdapter.getRequestUrl(request) as string;
        httpAdapter.setHeader(response, 'Location', leaderUrl + path);
        throw new HttpException({ statusCode: 307, message, leader: leaderUrl }, 307);
      }
      if (status === 503 || status === 429)
        httpAdapter.setHeader(response, 'Retry-After', String(retryAfter));
      throw new HttpException({ statusCode: status, message }, status);
    }

    /**
     * The URL of the leader, unless that is this instance itself: its leadership may have just ended, or its key
     * may be left from before a crash. The request shows that also when `advertiseUrl` is a function.
     */
    private otherUrl(role: LeaderRole, { headers }: Request): string | undefined {
      const { advertiseUrl } = this.connections.options(connection).elections ?? {};
      const url = urlOf(role.leader);
      const isRequested = url?.replace(/^https?:\/\//, '') === (headers[':authority'] ?? headers.host);
      return role.leader === advertiseUrl || isRequested ? undefined : url;
    }

    private role(): LeaderRole {
      return applicationOf(this.connections).roles.join(election, connection);
    }
  }
  return mixin(LeaderGuardOfElection);
}

/**
 * The origin and path of the proclaimed value without a trailing slash; undefined when the value is no URL of
 * a web server.
 */
function urlOf(proclaimed: string | null): string | undefined {
  if (proclaimed === null || !/^https?:\/\//i.test(proclaimed) || !URL.canParse(proclaimed)) return undefined;
  const { origin, pathname } = new URL(proclaimed);
  return origin + pathname.replace(/\/+$/, '');
}
