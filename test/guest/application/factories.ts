import { integration } from '#integration';
import { Injectable, type Provider, Scope } from '@nestjs/common';
import { track } from './journal.js';
import { reach } from './milestones.js';
import { shape } from './setup.js';
import { Work } from './work.js';

const { Locked } = integration;

/** It injects nothing, so Nest can create it before any provider of the SDK. */
@Injectable({ scope: shape.scopedProviders ? Scope.TRANSIENT : Scope.DEFAULT })
export class Migrator {
  migrate(app: string): Promise<void> {
    return track(`${app} migration`, () => this.apply(`migration-of-${app}`, app));
  }

  @Locked()
  async apply(_name: string, app: string): Promise<void> {
    await integration.verifyLock(app);
  }
}

export function migrationFactory(app: string): Provider {
  const useFactory = async (migrator: Migrator): Promise<void> => {
    const migration = migrator.migrate(app);
    if (app === 'shop') reach('migration called');
    await migration;
  };
  return { provide: 'migration', inject: [Migrator], useFactory };
}

export const warmUpFactory: Provider = {
  provide: 'warm-up',
  inject: [Work],
  useFactory: (work: Work) => work.perform('warm-up factory'),
};
