/** A team with its own apps. Every name and value that it writes contains its name. */
export class Team {
  /** Requests take their path parameters from these, unless an example overrides them. */
  readonly env = 'prod';
  readonly app: string;
  readonly namespace: string;
  /** A second private namespace, which the first one extends. */
  readonly base: string;
  readonly instance: string;
  /** The key prefix of the app's locks, elections and services. */
  readonly scope: string;
  /** Empty until the team has started its webhook receiver. */
  webhookUrl = '';
  private readonly responses = new Map<string, unknown>();

  constructor(readonly name: TeamName) {
    this.app = `${name}-app`;
    this.namespace = `${name}-main`;
    this.base = `${name}-base`;
    this.instance = `${name}-pod`;
    this.scope = `/conclave/scopes/${this.env}/${this.app}/`;
  }

  /** The main namespace, as request bodies name it. */
  get ref(): { readonly app: string; readonly namespace: string } {
    return { app: this.app, namespace: this.namespace };
  }

  /** The team's last successful response from a route, for requests that need an ID or a revision. */
  last<Body>(route: string): Body | undefined {
    return this.responses.get(route) as Body | undefined;
  }

  remember(route: string, body: unknown): void {
    this.responses.set(route, body);
  }
}

/** Alpha observes, and beta works in private. */
export const teamNames = ['alpha', 'beta'] as const;
export type TeamName = (typeof teamNames)[number];

export function rolesOf(name: TeamName): readonly string[] {
  return ['app', 'copy', 'old'].map((suffix) => `config:admin:*/${name}-${suffix}/*`);
}
