import { Inject } from '@nestjs/common';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import {
  getConclaveToken,
  getConfigProxyToken,
  getConfigToken,
  getElectionToken,
  getLockToken,
} from './tokens.js';

/** A decorator for a constructor parameter or a property. */
export type InjectDecorator = PropertyDecorator & ParameterDecorator;

/**
 * Injects the ConclaveClient of a connection. The module must import the connection's module or a
 * `forFeature` of it, unless the connection is global.
 */
export function InjectConclave(name?: string): InjectDecorator {
  return Inject(getConclaveToken(name));
}

/** Injects the DistributedMutex of this name, which `forFeature([], { locks: […] })` must name. */
export function InjectLock(lock: string, name?: string): InjectDecorator {
  return Inject(getLockToken(lock, name));
}

/** Injects the Election of this name, which `forFeature([], { elections: […] })` must name. */
export function InjectElection(election: string, name?: string): InjectDecorator {
  return Inject(getElectionToken(election, name));
}

/**
 * Injects the ConfigRef of a config class. With `as: 'proxy'` it injects an object of the class whose
 * properties always read the newest value. `forFeature([…])` must name the class.
 */
export function InjectConfig(
  configClass: ConfigClassRef<object>,
  options: { readonly as?: 'ref' | 'proxy'; readonly name?: string } = {},
): InjectDecorator {
  const tokenOf = options.as === 'proxy' ? getConfigProxyToken : getConfigToken;
  return Inject(tokenOf(configClass, options.name));
}
