import { type Commit } from '../model/model.js';
import { type Exchange } from '../world/api.js';
import {
  appOf,
  apps,
  envs,
  hasRoleIn,
  markedNamespaces,
  nameOf,
  namespaces,
  otherApp,
} from '../world/cast.js';
import { Checker } from './checker.js';

/** Nothing that one team does in private is visible to another team, or blocks it. */
export class TeamsAreIndependent extends Checker {
  /** The namespaces that have ever been public. */
  private readonly shared = new Set(namespaces.filter((name) => this.model.isPublic(name)));
  /** The namespaces that a `main` has ever extended. Their values are part of its messages. */
  private readonly extended = new Set<string>();
  private readonly reportsMalformed = new Set<string>();

  onMalformedReport(app: string): void {
    this.reportsMalformed.add(app);
  }

  override onCommit({ audit, before, after }: Commit): void {
    if (audit.length > 0) for (const name of namespaces) if (this.model.isPublic(name)) this.shared.add(name);
    if (before === after) return;
    for (const document of [
      ...envs.flatMap((env) => apps.map((app) => after.document(env, `${app}/main`))),
      ...after.grays.values(),
    ])
      for (const base of document?.bases ?? []) this.extended.add(base);
    for (const { id, env, documents } of this.model.rollouts()) {
      const names = documents.map(nameOf);
      const foreign = after.cohortOf(id).find((instance) => !instance.startsWith(documents[0].app));
      if (foreign !== undefined && !names.some((name) => this.shared.has(name)))
        this.report(
          'denied-reader-selected',
          `${foreign} is a canary of ${names.join()} in ${env}, which it may not read`,
        );
    }
  }

  onExchange({ user, route, status, text }: Exchange): void {
    const [team] = user.split('-');
    if (status === 500 && [...this.reportsMalformed].some((app) => app !== team))
      this.report(
        'malformed-report-blocks',
        `${route} fails for ${user} after another app's malformed report`,
      );
    if (user === 'root' || user === '') return;
    if (text.includes(`${otherApp(team)}-pod-`))
      this.report(
        status < 400 ? 'foreign-instance-listed' : 'foreign-instance-in-error',
        `${route} names another team's instance to ${user}`,
      );
    for (const name of markedNamespaces(text)) {
      if (hasRoleIn(user, name) || this.shared.has(name)) continue;
      const message = `${route} shows a value of ${name} to ${user}`;
      if (appOf(name) !== team) this.report('foreign-value-shown', message);
      else if (!this.extended.has(name)) this.report('sibling-value-shown', message);
    }
  }
}
