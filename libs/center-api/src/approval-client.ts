import {
  type ApprovalRequest,
  type ApprovalReview,
  type Approvals,
  type DecideApproval,
  type Protection,
} from './approval.js';
import { CenterError } from './failure.js';
import { type ReleaseOutcome } from './release.js';
import { type EmergencyRestore } from './restore.js';
import { type Rollout } from './rollout.js';
import { type Trial } from './trial.js';

interface Requests {
  get<T>(path: string): Promise<T>;
  send<T>(method: string, path: string, body: unknown): Promise<T>;
}

type RequestName = Pick<ApprovalRequest, 'env' | 'id'>;

/**
 * Protected environments. To request approval, attempt the release, rollback, trial or rollout: it rejects with the
 * reason `approval-required` and the request's id in `CenterError.approval`.
 */
export class ApprovalClient {
  constructor(private readonly requests: Requests) {}

  /** Needs root. Check your pipelines first: one that rolls back after any failure would undo the previous release. */
  setProtected(
    env: string,
    isProtected: boolean,
    options: { readonly allowsEmergency?: boolean } = {},
  ): Promise<Protection> {
    return this.requests.send('PUT', `${envPath(env)}/protection`, { isProtected, ...options });
  }

  list(env: string): Promise<Approvals> {
    return this.requests.get(`${envPath(env)}/approvals`);
  }

  get(name: RequestName): Promise<ApprovalReview> {
    return this.requests.get(pathOf(name));
  }

  /** Allows the change once. It does not apply it. */
  approve(name: RequestName, decision: DecideApproval = {}): Promise<ApprovalReview> {
    return this.requests.send('POST', `${pathOf(name)}/approve`, decision);
  }

  /** Also revokes an approval that has not been used. */
  reject(name: RequestName, decision: DecideApproval = {}): Promise<ApprovalReview> {
    return this.requests.send('POST', `${pathOf(name)}/reject`, decision);
  }

  withdraw(name: RequestName, decision: DecideApproval = {}): Promise<ApprovalReview> {
    return this.requests.send('POST', `${pathOf(name)}/withdraw`, decision);
  }

  /** Confirms that a second releaser has looked at an emergency restore. */
  reviewEmergency({ env, id }: RequestName, decision: DecideApproval = {}): Promise<EmergencyRestore> {
    return this.requests.send(
      'POST',
      `${envPath(env)}/emergencies/${encodeURIComponent(id)}/review`,
      decision,
    );
  }

  /** Applies an approved request, by repeating the call that created it. */
  async apply(name: RequestName): Promise<ReleaseOutcome | Rollout | Trial> {
    const {
      env,
      id,
      kind,
      state,
      documents,
      plan,
      target,
      restore,
      preflight,
      allowMissingKeys,
      includeAborted,
      skipRollback,
      expectErrors,
      requested,
    } = await this.get(name);
    if (state !== 'approved') {
      const message = `request ${id} is ${state}, and only an approved one can be applied; nothing was changed`;
      throw new CenterError(
        state === 'pending' || state === 'rejected'
          ? { code: 'forbidden', reason: 'approval-required', approval: id, message }
          : { code: 'conflict', message },
      );
    }
    const common = { env, comment: requested.comment, preflight };
    const { app, namespace, restores: to, secrets } = documents[0]!;
    // Only 0.6.0 has stored such requests. Applying a part of one would need another approval.
    if (kind === 'rollback' && documents.length > 1) {
      const message = `request ${id} would undo a rollback of several namespaces, which only a restore can do; nothing was changed; withdraw it, and request a restore`;
      throw new CenterError({ code: 'conflict', reason: 'redo', message });
    }
    const bodies = {
      release: { ...common, allowMissingKeys, includeAborted, skipRollback, expectErrors, documents },
      rollout: { ...common, allowMissingKeys, expectErrors, documents, plan },
      rollback: { ...common, app, namespace, to, secrets },
      restore: { ...common, ...restore },
      trial: { env, documents, ...target },
    };
    return this.requests.send('POST', `/${kind}s`, bodies[kind]);
  }
}

function envPath(env: string): string {
  return `/envs/${encodeURIComponent(env)}`;
}

function pathOf({ env, id }: RequestName): string {
  return `${envPath(env)}/approvals/${encodeURIComponent(id)}`;
}
