// The files of a member's bundle. A checkout and the published package have the same ones.
import { basename, join } from 'node:path';
import { replaceFile } from './replace-file.mjs';
import { threadModules } from './started-modules.mjs';

/** A start needs none of these packages. They stay outside of the bundle. */
export const latePackages = [
  '@nestjs/common',
  '@nestjs/core',
  '@nestjs/platform-fastify',
  '@peculiar/x509',
  'fastify',
  'reflect-metadata',
  'rxjs',
];

const mainOutput = {
  format: 'esm',
  // A running member loads some files late. Their names and exports stay the same in the next build.
  minifyInternalExports: false,
  entryFileNames: '[name].mjs',
  chunkFileNames: '[name].mjs',
  // This package calls `eval`, so V8 takes no variable of its file for constant.
  codeSplitting: { groups: [{ name: 'ordered-binary', test: /ordered-binary/ }] },
};

/** A thread of one CommonJS file starts without Node's loader of ES modules. */
const threadOutput = { format: 'cjs', strict: true, entryFileNames: '[name].js' };

/**
 * Writes the bundle into `dir`, and its package.json last.
 *
 * @param fileOf gives the file of a module of the server
 * @param write bundles an input of rolldown with these output options
 * @returns the results of `write`
 */
export async function writeMember(dir, fileOf, write) {
  const entries = [['main', mainOutput], ...threadModules().map((module) => [module, threadOutput])];
  // Errors are named after their classes, and profiles show the names of functions.
  const all = { dir, keepNames: true, comments: { legal: true, annotation: false, jsdoc: false } };
  const results = await Promise.all(
    entries.map(([module, output]) => write({ [basename(module)]: fileOf(module) }, { ...all, ...output })),
  );
  replaceFile(join(dir, 'package.json'), '{ "type": "commonjs" }\n');
  return results;
}

/** These modules look for files outside of the bundle: LMDB's library, and the program of the config center. */
const placedModules = /[/\\](?:lmdb[/\\]native|center-supervisor)\.[jt]s$/;

/** A plugin of rolldown. Each of these modules looks beside `placeOf(its file)`, a path from the bundle. */
export function placedAt(placeOf, modules = placedModules) {
  const handler = (code, file) => {
    const place = `new URL(${JSON.stringify(placeOf(file))}, import.meta.url).href`;
    return { code: code.replaceAll('import.meta.url', place), map: null };
  };
  return { name: 'placed-at', transform: { filter: { id: modules }, handler } };
}
