import { type Commit } from '../model/model.js';
import { type Request } from '../world/api.js';
import { otherApp } from '../world/cast.js';
import { type Instance } from '../world/instance.js';
import { Checker } from './checker.js';

/** A frozen instance can get its check this late. */
const markMs = 70_000;

/** An instance connects with unreleased values only after an audit entry, for a user who could release them now. */
export class ConnectionsArePermitted extends Checker {
  /** When an audit entry last named an instance, by `env app id`. */
  private readonly marked = new Map<string, number>();
  /** The environments of the approvals that have not been used, by request. */
  private readonly approved = new Map<string, string>();
  private isDryRun = false;

  onRequest({ route, body }: Request): void {
    if (!route.startsWith('GET')) this.isDryRun = (body as { dryRun?: boolean } | undefined)?.dryRun === true;
  }

  override onCommit(commit: Commit): void {
    for (const { action, by, env = '', app = '', subject = '' } of commit.audit) {
      if (action === 'approval-granted') this.approved.set(subject, env);
      if (action !== 'preflight-connected') continue;
      this.marked.set(`${env} ${app} ${subject}`, this.world.time.now);
      if (/-(viewer|editor)$/.test(by.name) || /^(shop|blog)-/.exec(by.name)?.[1] === otherApp(app))
        this.report('connection-without-permission', `${by.name} has made an instance of ${app} connect`);
      if (this.model.isProtected(env) && (this.isDryRun || ![...this.approved.values()].includes(env)))
        this.report('connection-without-approval', `${by.name} has made ${subject} connect in ${env}`);
    }
    this.approved.delete(this.model.usedApproval(commit) ?? '');
  }

  onConnect({ options: { env, app, id } }: Instance, name: string): void {
    const isMarked = [...this.marked].some(
      ([key, at]) => key.startsWith(`${env} ${app} ${id}`) && at > this.world.time.now - markMs,
    );
    if (!isMarked)
      this.report('connection-without-audit', `${id} has connected with a candidate for ${name}`);
  }
}
