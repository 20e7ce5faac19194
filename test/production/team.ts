import { type CenterClient, CenterError, type ConfigRole, formatGrant } from '@conclave/center-api';

/** The password of root and of every other user. */
export const password = 'fixture-password';

/** The users of a team, with their role. An approval needs a releaser other than the requester. */
export const teamRoles = {
  viewer: 'viewer',
  editor: 'editor',
  releaser: 'releaser',
  approver: 'releaser',
  admin: 'admin',
} as const satisfies Record<string, ConfigRole>;

export type TeamUser = keyof typeof teamRoles;

/** Returns an admin client that authenticates as this user. */
export type CenterOf = (user: string) => CenterClient;

/** An app and its users, such as `shop-editor`. Their roles cover this app only, in every environment. */
export class Team {
  readonly viewer: CenterClient;
  readonly editor: CenterClient;
  readonly releaser: CenterClient;
  readonly approver: CenterClient;
  readonly admin: CenterClient;

  constructor(
    readonly app: string,
    private readonly centerOf: CenterOf,
  ) {
    const as = (user: TeamUser): CenterClient => centerOf(`${app}-${user}`);
    this.viewer = as('viewer');
    this.editor = as('editor');
    this.releaser = as('releaser');
    this.approver = as('approver');
    this.admin = as('admin');
  }

  /** Creates the app and the users. */
  async create(): Promise<void> {
    const { app } = this;
    const root = this.centerOf('root');
    await root.createApp({ name: app });
    for (const [user, role] of Object.entries(teamRoles)) {
      const roles = [formatGrant({ role, env: '*', app, namespace: '*' })];
      await root.users.create({ name: `${app}-${user}`, password, roles });
    }
  }

  /** Releases the drafts of these namespaces together. In a protected environment, the approver approves. */
  async release(env: string, ...namespaces: readonly string[]): Promise<void> {
    // A releaser confirms the drafts of other authors by their revisions.
    const documents = await Promise.all(
      namespaces.map(async (namespace) => {
        const { draft } = await this.releaser.namespace({ env, app: this.app, namespace });
        return { app: this.app, namespace, seenDraft: draft?.revision };
      }),
    );
    try {
      await this.releaser.release({ env, documents });
    } catch (error) {
      if (!(error instanceof CenterError) || error.approval === undefined) throw error;
      const request = { env, id: error.approval };
      await this.approver.approvals.approve(request);
      await this.releaser.approvals.apply(request);
    }
  }
}
