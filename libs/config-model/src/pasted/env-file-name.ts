import { formatOfFile } from '../folder-layout.js';

/** The parts before and after `.env` in a name such as `.env`, `.env.production` or `billing.env`. */
export function envFileName(path: string): { readonly stem: string; readonly suffix: string } | undefined {
  const match = /^(.*?)\.env(?:[._-](.*))?$/i.exec(path.slice(path.lastIndexOf('/') + 1));
  if (match === null || formatOfFile(path) !== undefined) return undefined;
  return { stem: match[1]!, suffix: match[2] ?? '' };
}

export function isEnvFile(path: string): boolean {
  return envFileName(path) !== undefined;
}
