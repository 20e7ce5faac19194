import { createRequire } from 'node:module';
import { InvalidArgumentError, isConclaveError } from '../../base/errors.js';
import { importedCopy } from './imported-copy.js';

/** Defined only in bundles that webpack has made. */
declare const __webpack_require__: unknown;

/** Packages that are only needed for some features. */
export type OptionalPeer =
  | '@nestjs/config'
  | '@nestjs/schedule'
  | '@nestjs/terminus'
  | 'class-transformer'
  | 'class-transformer/cjs/storage.js'
  | 'class-validator'
  | 'mysql2'
  | 'pg'
  | 'prom-client';

/**
 * Loads an optional package on first use.
 *
 * @param neededFor the feature that needs it; it ends the sentence "install … to use".
 * @throws InvalidArgumentError when the package is not installed.
 */
export function optionalPeer<T>(name: OptionalPeer, neededFor: string): T {
  try {
    const required = load(name);
    // In CommonJS and in bundles, the application has required the same copy.
    const isImported = typeof __webpack_require__ !== 'function' && typeof require !== 'function';
    return (isImported && name.startsWith('@nestjs/') ? importedCopy(name, required) : required) as T;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // Only the absence of this package is handled. If the package itself lacks another one, that is a
    // different mistake.
    if (code !== 'MODULE_NOT_FOUND' || !message.includes(`'${name}'`)) throw error;
    throw new InvalidArgumentError(`install ${name} to use ${neededFor}`, { cause: error });
  }
}

/** Like {@link optionalPeer}, but undefined when the package is not installed. */
export function installedPeer<T>(name: OptionalPeer): T | undefined {
  try {
    return optionalPeer<T>(name, name);
  } catch (error) {
    if (isConclaveError(error)) return undefined;
    throw error;
  }
}

/**
 * Loads a package in a way that bundlers understand. Each name appears as a literal, in both ways of loading,
 * and within `try`. So bundlers include the application's own copy, and go on without the package when it is
 * absent. esbuild and rolldown only follow `require`. webpack, in an ES module, only follows the result of
 * `createRequire`. Node has no `require` in an ES module.
 */
function load(name: OptionalPeer): unknown {
  /* eslint-disable @typescript-eslint/no-require-imports -- bundlers follow nothing else that is not asynchronous */
  const isFollowed = typeof __webpack_require__ !== 'function' && typeof require === 'function';
  try {
    switch (name) {
      case '@nestjs/config':
        return isFollowed ? require('@nestjs/config') : createRequire(import.meta.url)('@nestjs/config');
      case '@nestjs/schedule':
        return isFollowed ? require('@nestjs/schedule') : createRequire(import.meta.url)('@nestjs/schedule');
      case '@nestjs/terminus':
        return isFollowed ? require('@nestjs/terminus') : createRequire(import.meta.url)('@nestjs/terminus');
      case 'class-transformer':
        return isFollowed
          ? require('class-transformer')
          : createRequire(import.meta.url)('class-transformer');
      case 'class-transformer/cjs/storage.js':
        return isFollowed
          ? require('class-transformer/cjs/storage.js')
          : createRequire(import.meta.url)('class-transformer/cjs/storage.js');
      case 'class-validator':
        return isFollowed ? require('class-validator') : createRequire(import.meta.url)('class-validator');
      case 'mysql2':
        return isFollowed ? require('mysql2') : createRequire(import.meta.url)('mysql2');
      case 'pg':
        return isFollowed ? require('pg') : createRequire(import.meta.url)('pg');
      case 'prom-client':
        return isFollowed ? require('prom-client') : createRequire(import.meta.url)('prom-client');
    }
  } catch (error) {
    if (!/^Dynamic require of/.test((error as Error).message)) throw error;
    return loadFromDisk(name);
  }
  /* eslint-enable @typescript-eslint/no-require-imports */
}

/**
 * Loads a package with Node's own `require`. An ES module that esbuild has made cannot load packages that
 * esbuild was told to leave out; Node can.
 */
function loadFromDisk(name: OptionalPeer): unknown {
  const { createRequire: outside } = process.getBuiltinModule('node:module') as {
    createRequire: typeof createRequire;
  };
  return outside(import.meta.url)(name);
}
