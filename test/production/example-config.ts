import { configClass } from '@conclave/client';
import { type Team } from './team.js';

export const environments = ['dev', 'prod'] as const;

export interface MainConfig {
  readonly maxRetries: number;
  /** Inherited from `shop/base`. */
  readonly logLevel: string;
  /** A secret. */
  readonly dbPassword: string;
}

/** Reads the namespace `main` of either team. It rejects more than ten retries. */
export const MainConfig = configClass<MainConfig>({
  name: 'MainConfig',
  namespace: 'main',
  properties: {
    maxRetries: { path: 'retry.max' },
    logLevel: { path: 'log.level' },
    dbPassword: { path: 'db.password' },
  },
  validate: ({ maxRetries, logLevel, dbPassword }) =>
    typeof maxRetries === 'number' && maxRetries <= 10
      ? { value: { maxRetries, logLevel: String(logLevel), dbPassword: String(dbPassword) } }
      : { violations: ['retry.max: must be a number up to 10'] },
});

/** Releases the public `shop/base`, and each team's `main`, which extends it and has a secret. */
export async function releaseExampleConfig(shop: Team, pay: Team): Promise<void> {
  await shop.admin.createNamespace(shop.app, { name: 'base', isPublic: true });
  for (const env of environments) {
    await shop.editor.editDraft({ env, app: shop.app, namespace: 'base' }, { set: { 'log.level': 'info' } });
    await shop.release(env, 'base');
  }
  for (const team of [shop, pay]) await releaseMain(team, `${shop.app}/base`);
}

async function releaseMain(team: Team, base: string): Promise<void> {
  const { app, admin, editor } = team;
  await admin.createNamespace(app, { name: 'main' });
  for (const env of environments) {
    const main = { env, app, namespace: 'main' };
    await editor.saveDraft(main, { content: 'retry:\n  max: 3\n', extends: [base], seen: '0' });
    await editor.secrets.set(main, [{ path: 'db.password', value: `${app}-${env}-db-password` }]);
    await team.release(env, 'main');
  }
}
