import { type Provider } from '@nestjs/common';
import { type Hook } from '../choices.js';
import { record } from './journal.js';
import { reach } from './milestones.js';
import { ending } from './setup.js';
import { Work } from './work.js';

export const plannedError = new Error('the planned error of a hook');

/** Records each lifecycle hook of a module, and works in it. */
export class Hooks {
  constructor(
    private readonly owner: string,
    private readonly work: Work,
  ) {}

  static providerFor(owner: string): Provider {
    return { provide: Hooks, inject: [Work], useFactory: (work: Work) => new Hooks(owner, work) };
  }

  async onModuleInit(): Promise<void> {
    await this.run('onModuleInit');
  }

  async onApplicationBootstrap(): Promise<void> {
    await this.run('onApplicationBootstrap');
  }

  async onModuleDestroy(): Promise<void> {
    if (!ending.failingHook) reach('background work may end');
    await this.run('onModuleDestroy');
  }

  async beforeApplicationShutdown(signal?: string): Promise<void> {
    await this.run('beforeApplicationShutdown', signal);
  }

  async onApplicationShutdown(signal?: string): Promise<void> {
    await this.work.busyWait;
    await this.run('onApplicationShutdown', signal);
  }

  private async run(hook: Hook, signal = ''): Promise<void> {
    const name = `${this.owner} ${hook}`;
    record('step', `${name}(${signal})`);
    await this.work.perform(name);
    if (this.owner === 'orders' && hook === ending.failingHook) {
      await this.work.startInBackground();
      reach('background work may end');
      record('step', `${name} throws`);
      throw plannedError;
    }
    record('step', `${name} ends`);
  }
}
