import { type CenterClient, type CenterError, type CreateRelease } from '@conclave/center-api';

/** Production environments, by the way in which they got their policy or got none. */
export const productionEnvs = {
  created: 'prod-created',
  withRollback: 'prod-with-rollback',
  withoutPause: 'prod-without-pause',
  imported: 'prod-imported',
  markedLater: 'prod-marked-later',
} as const;

/** The ID of its approval request covers the override. */
export const approvedRelease: CreateRelease = {
  env: 'approved',
  documents: [{ app: 'shop', namespace: 'billing' }],
  preflight: { override: 'no instance runs' },
};

export async function recordPolicies(root: CenterClient): Promise<void> {
  const { created, withRollback, withoutPause, imported, markedLater } = productionEnvs;
  for (const name of [created, withRollback, withoutPause])
    await root.createEnv({ name, isProduction: true });
  await root.changeEnvPolicy(withRollback, { rollbackOnFailure: true });
  await root.changeEnvPolicy(withoutPause, { pauseOnWorseRequests: false });
  await root.createEnv({ name: imported, isProduction: true, isImported: true });
  await root.createEnv({ name: markedLater });
  await root.lifecycle.changeEnv(markedLater, { isProduction: true });
}

/** Leaves a request that is approved but not applied, and returns its ID. */
export async function recordApproval(root: CenterClient, bob: CenterClient): Promise<string> {
  const { env, documents } = approvedRelease;
  await root.createEnv({ name: env });
  await root.users.grantRole('bob', `config:releaser:${env}/shop/*`);
  await root.approvals.setProtected(env, true);
  await root.editDraft({ env, ...documents[0] }, { set: { max: 1 } });
  const id = await root
    .release(approvedRelease)
    .then(String, ({ approval }: CenterError) => String(approval));
  await bob.approvals.approve({ env, id });
  return id;
}
