import * as modules from 'node:module';

const specifier = /(?<=^|[\s="])@conclave\/client\/register(?=$|[\s"])/g;

/** Gives a TypeScript entry point to the CommonJS loader, as Node does without `--import`. */
const entryHooks = `
let entry;
export async function resolve(specifier, context, next) {
  const found = await next(specifier, context);
  if (context.parentURL === undefined && /\\.c?tsx?$/.test(found.url) && !found.format?.startsWith('module')) entry = found.url;
  return found;
}
export function load(url, context, next) {
  return url === entry ? { format: 'commonjs', shortCircuit: true } : next(url, context);
}`;

/** Node resolves the flag's package from the working directory, so a child in another folder would not find it. */
export function pinSpecifier(url: string): void {
  const pinned = (flags: string): string => flags.replace(specifier, () => url);
  process.execArgv = process.execArgv.map((flag) =>
    /^(--import=)?@conclave\//.test(flag) ? pinned(flag) : flag,
  );
  const options = process.env['NODE_OPTIONS'];
  if (options !== undefined) process.env['NODE_OPTIONS'] = pinned(options);
}

/** Any `--import` makes Node load the entry point as an ES module, which bypasses the require hook of ts-node. */
export function keepRequireHooks(script: string): void {
  const { extensions } = modules.createRequire(import.meta.url);
  const needsHook =
    /[\\/]node_modules[\\/]ts-node[\\/]/.test(script) ||
    (script !== '' && extensions['.ts'] !== undefined && !/\.[cm]?js$/.test(script));
  if (needsHook && !hasOtherLoader())
    modules.register(`data:text/javascript,${encodeURIComponent(entryHooks)}`);
}

export function hasPreloadFlag(): boolean {
  return loadedByFlags().some(isPreload);
}

/** Another loader, such as tsx, compiles ES modules itself. */
function hasOtherLoader(): boolean {
  return !loadedByFlags().every(isPreload);
}

function loadedByFlags(): readonly string[] {
  const flags = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ');
  return [...flags.matchAll(/--(?:import|(?:experimental-)?loader)[\s=]+"?([^\s"]+)/g)].map(
    ([, name = '']) => name,
  );
}

function isPreload(name: string): boolean {
  return name === '@conclave/client/register' || /\/dist\/(preload\/)?register\.js$/.test(name);
}
