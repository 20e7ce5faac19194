import { type ClientOptions, type ConclaveClient } from '@conclave/client';
import { type Deployment } from '../production/production-fixture.js';
import { Team } from '../production/team.js';
import { BehaviorFixture, type FixtureOptions } from './behavior-fixture.js';

/** Has authentication, the environment `dev` and the protected environment `prod`. */
export class SecuredFixture extends BehaviorFixture {
  readonly root = this.as('root');

  override async start(options?: FixtureOptions): Promise<void> {
    await super.start(options);
    await this.enableAuthentication();
    for (const name of ['dev', 'prod']) await this.root.createEnv({ name, isProduction: name === 'prod' });
    await this.root.approvals.setProtected('prod', true);
  }

  async addTeam(app: string): Promise<Team> {
    const team = new Team(app, (user) => this.as(user));
    await team.create();
    return team;
  }

  async deploy(env: string, app: string): Promise<Deployment> {
    const { token } = await this.root.createAppToken({ app, env, rights: [] });
    const { value: appKey } = await this.root.secrets.revealAppKey({ env, app });
    return { app, env, token, appKey };
  }

  instanceOf(
    { token, ...identity }: Deployment,
    config: Partial<ClientOptions['config']> = {},
  ): ConclaveClient {
    const [username, password] = token.split(':');
    return this.instance(
      { ...identity, start: { timeout: '60s' }, ...config },
      { auth: { username, password }, scope: 'app' },
    );
  }
}
