import { type CacheStore, type ClientWarning, fileCache } from '@conclave/client';

/**
 * The default folder is shared with the preload and the SDK, whose schemas may reject a release that this command
 * accepts. So it writes a file of its own there, and reads the shared one only until that exists.
 */
export function runCache(
  directory: string | undefined,
  onWarning: (warning: ClientWarning) => void,
): CacheStore {
  if (directory !== undefined) return fileCache({ directory, onWarning });
  const shared = fileCache({ onWarning });
  const own = (id: readonly string[]): readonly string[] => ['run', ...id];
  return {
    load: async (id) => (await shared.load(own(id))) ?? shared.load(id),
    save: (id, state) => shared.save(own(id), state),
    location: (id) => shared.location?.(own(id)) ?? '',
    pinned: async (id) => shared.pinned?.(id),
  };
}
