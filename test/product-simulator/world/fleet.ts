import { type NewAppToken, type RevealedAppKey } from '@conclave/center-api';
import { userOf } from './cast.js';
import { Instance, type InstanceOptions } from './instance.js';
import { type World } from './world.js';

/** The credentials that new instances of an app get in one environment. */
export interface Deployment {
  token: string;
  appKey: string | undefined;
  /** True after an owner has revoked the app's access to a namespace, which accepts that it cannot start. */
  hasLostAccess: boolean;
}

export type StartOptions = Omit<InstanceOptions, 'token' | 'appKey'> & { readonly lacksKey?: boolean };

/** The instances of all apps, and their credentials. */
export class Fleet {
  private instances: Instance[] = [];
  private readonly deployments = new Map<string, Deployment>();

  constructor(private readonly world: World) {}

  /** The instances that have not ended, oldest first. */
  alive(env?: string, app?: string): readonly Instance[] {
    this.instances = this.instances.filter(({ state }) => state !== 'ended');
    return this.instances.filter(
      ({ options }) => options.env === (env ?? options.env) && options.app === (app ?? options.app),
    );
  }

  deployment(env: string, app: string): Deployment {
    const key = `${env}/${app}`;
    if (!this.deployments.has(key))
      this.deployments.set(key, { token: '', appKey: undefined, hasLostAccess: false });
    return this.deployments.get(key)!;
  }

  start(options: StartOptions): Instance {
    const { token, appKey } = this.deployment(options.env, options.app);
    const credentials = { token, appKey: options.lacksKey === true ? undefined : appKey };
    const instance = new Instance(this.world, { ...options, ...credentials });
    if (options.isProbe === true) return instance;
    this.instances.push(instance);
    this.world.disturb(`${options.id} starts`);
    return instance;
  }

  /** Resolves to false if the deployment keeps its token. */
  async deployNewToken(env: string, app: string): Promise<boolean> {
    const body = { env, app, rights: [] };
    const { result } = await this.world.api.call<NewAppToken>('root', 'POST /tokens', {}, body);
    if (result !== undefined) this.deployment(env, app).token = result.token;
    return result !== undefined;
  }

  /** Resolves to false if the deployment keeps its key. */
  async deployNewestKey(env: string, app: string): Promise<boolean> {
    const route = 'POST /envs/{env}/apps/{app}/keys/reveal';
    const { result } = await this.world.api.call<RevealedAppKey>(userOf(app, 'admin'), route, { env, app });
    if (result !== undefined) this.deployment(env, app).appKey = result.value;
    return result !== undefined;
  }
}
