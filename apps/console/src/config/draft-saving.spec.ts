import { type Failure } from '@conclave/center-api';
import { afterEach, expect, it, vi } from 'vitest';

afterEach(() => void vi.unstubAllGlobals());

const ignore = (): void => undefined;

/** An editor with unsaved text, whose center rejects every save. */
async function editorRejectedWith(failure: Failure) {
  vi.stubGlobal('localStorage', { getItem: () => 'en' });
  vi.stubGlobal('document', { documentElement: {} });
  // The console's modules read these globals when they load. Libraries must not see a window then, because other specs
  // share them.
  const { DraftSaving } = await import('./draft-saving.js');
  vi.stubGlobal('window', { addEventListener: ignore, setTimeout: ignore, clearTimeout: ignore });
  vi.stubGlobal('fetch', () => Promise.resolve(Response.json(failure, { status: 400 })));
  const saving = new DraftSaving(
    { env: 'dev', app: 'shop', namespace: 'billing' },
    { revision: '0', release: '0', base: {}, content: '', format: 'yaml' },
    { failed: ignore, mergedBoth: ignore, lostText: ignore, encrypted: ignore },
  );
  saving.typed('token: hunter2\nlist: [\n');
  return saving;
}

it.each<[string, Failure, boolean]>([
  ['needs a choice', { code: 'invalid', message: '', reason: 'likely-secrets', paths: ['token'] }, true],
  ['needs a correction', { code: 'invalid', message: '', field: 'content' }, true],
  ['cannot be saved at all', { code: 'forbidden', message: '' }, false],
])('decides whether to keep the editor open for a text that %s', async (_, failure, isKeptOpen) => {
  const editor = await editorRejectedWith(failure);
  expect(await editor.asksBeforeLeaving()).toBe(isKeptOpen);
});
