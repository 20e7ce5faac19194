import { type CenterClient, type NamespaceName } from '@conclave/center-api';

export const drafts = {
  /** A rollback has changed the current release under it. */
  stale: { env: 'prod', app: 'shop', namespace: 'stale' },
  /** The same, after one of its two conflicts was resolved. */
  partlyResolved: { env: 'prod', app: 'shop', namespace: 'partly-resolved' },
} as const;

/** Its format has changed, so a rollback conflicts with the whole document. A later edit has stored that conflict. */
export const unmergeableDraft = { env: 'prod', app: 'shop', namespace: 'unmergeable' } as const;

/** Leaves drafts of two authors with conflicts, a change without one, a removed key and a new secret. */
export async function recordDrafts(root: CenterClient, bob: CenterClient): Promise<void> {
  for (const name of Object.values(drafts)) await recordStaleDraft(root, bob, name);
  await bob.editDraft(drafts.partlyResolved, { keepDraft: ['first'] });
  await recordUnmergeableDraft(root);
}

async function recordUnmergeableDraft(root: CenterClient): Promise<void> {
  const { env, app, namespace } = unmergeableDraft;
  await root.createNamespace(app, { name: namespace });
  for (const max of [1, 2]) {
    await root.editDraft(unmergeableDraft, { set: { max } });
    await root.release({ env, documents: [{ app, namespace }] });
  }
  await root.saveDraft(unmergeableDraft, { format: 'properties', content: 'max=2\n', seen: '0' });
  await root.rollback(unmergeableDraft);
  await root.editDraft(unmergeableDraft, { set: { drafted: 'yes' } });
}

async function recordStaleDraft(root: CenterClient, bob: CenterClient, name: NamespaceName): Promise<void> {
  const { env, app, namespace } = name;
  const release = (): Promise<unknown> => root.release({ env, documents: [{ app, namespace }] });
  await root.createNamespace(app, { name: namespace });
  const content = '# Limits\nfirst: 1\nsecond: 1\ndrafted: 1\nrolledBack: 1\nremoved: 1\n';
  await root.saveDraft(name, { content, extends: ['platform/defaults'], seen: '0' });
  await release();
  await root.editDraft(name, { set: { first: 2, second: 2, rolledBack: 2 } });
  await release();
  await root.editDraft(name, { set: { first: 3, second: 3 }, remove: ['removed'] });
  await root.secrets.set(name, [{ path: 'token', value: 'drafted-secret' }]);
  await bob.editDraft(name, { set: { drafted: 3 } });
  await root.rollback(name);
}
