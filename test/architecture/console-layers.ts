import { type SourceFile } from './source-tree.js';

const root = 'apps/console/src/';

/** The console's layers, lowest first. The router and the entry point are above all of them. */
const layers = ['texts', 'data', 'parts', 'features', 'pages'];

type Imports = Pick<SourceFile, 'path' | 'imports'>;

/** Returns a layer such as `parts`, one feature or page such as `pages/audit`, or '' for the top level. */
function folderOf(path: string): string {
  const folders = path.slice(root.length).split('/').slice(0, -1);
  return folders.slice(0, ['features', 'pages'].includes(folders[0]) ? 2 : 1).join('/');
}

function levelOf(folder: string): number {
  return folder === '' ? layers.length : layers.indexOf(folder.split('/')[0]);
}

/** Describes each import that breaks the layers. Types and styles count as imports. */
export function layerViolations(files: readonly Imports[]): string[] {
  const crossings = files
    .flatMap(({ path, imports }) =>
      imports
        .filter((imported) => imported.startsWith(root))
        .map((imported) => ({ path, imported, from: folderOf(path), to: folderOf(imported) })),
    )
    .filter(({ from, to }) => from !== to);
  const reachableFrom = (start: string): Set<string> => {
    const reached = new Set([start]);
    for (const folder of reached) {
      for (const { from, to } of crossings) if (from === folder) reached.add(to);
    }
    return reached;
  };
  const reachable = new Map([...new Set(crossings.map(({ to }) => to))].map((to) => [to, reachableFrom(to)]));
  const faultOf = (from: string, to: string): string | undefined => {
    if (levelOf(to) > levelOf(from)) return 'is in a higher layer';
    if (levelOf(to) < levelOf(from)) return undefined;
    if (to.startsWith('pages/')) return 'belongs to another page';
    return reachable.get(to)?.has(from) ? 'closes a cycle between features' : undefined;
  };
  return [
    ...files.filter(({ path }) => levelOf(folderOf(path)) < 0).map(({ path }) => `${path} is in no layer`),
    ...crossings.flatMap(({ path, imported, from, to }) => {
      const fault = faultOf(from, to);
      return fault === undefined ? [] : [`${path} imports ${imported}, which ${fault}`];
    }),
  ];
}
