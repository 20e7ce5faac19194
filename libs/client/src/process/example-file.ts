import { type ReadFile } from './application-files.js';

export const defaultVarsFile = '.env.example';

/** How many folders an application can be below its workspace's root. */
const depthMax = 8;

/** The files that mark the root of a workspace, and what each must contain. */
const workspaceMarkers: Readonly<Record<string, RegExp>> = {
  'package.json': /"workspaces"\s*:\s*[[{]/,
  'nest-cli.json': /"monorepo"\s*:\s*true/,
  'pnpm-workspace.yaml': /^/,
  'nx.json': /^/,
};

/**
 * Returns the relative path of the application's `.env.example`, or else that of the nearest workspace root with one.
 * The file permits variables, so the search ignores other folders and does not leave the Git repository.
 */
export function findExampleFile(read: ReadFile): string | undefined {
  if (read(defaultVarsFile) !== undefined) return defaultVarsFile;
  const matches = (path: string, content: RegExp = /^/): boolean => {
    try {
      const text = read(path);
      return text !== undefined && content.test(text);
    } catch {
      // The process may lack the permission to read outside its own folder.
      return false;
    }
  };
  for (let depth = 0; depth <= depthMax; depth += 1) {
    const folder = '../'.repeat(depth);
    const isRoot = Object.entries(workspaceMarkers).some(([name, content]) =>
      matches(folder + name, content),
    );
    if (isRoot && matches(folder + defaultVarsFile)) return folder + defaultVarsFile;
    // In a linked worktree, `.git` is a file. A submodule's is too, but a submodule can be part of a workspace.
    if (matches(`${folder}.git/HEAD`) || matches(`${folder}.git`, /\/worktrees\/[^/]+$/)) break;
  }
  return undefined;
}
