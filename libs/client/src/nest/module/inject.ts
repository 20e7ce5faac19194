import { Inject } from '@nestjs/common';
import { namesOf } from '../../base/unknown-options.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { checkOptions, choiceNames, chosenConnection, rejectStandardDecorator } from './option-checks.js';
import { type ConnectionChoice } from './options.js';
import {
  getConclaveToken,
  getConfigProxyToken,
  getConfigToken,
  getElectionToken,
  getLockToken,
  getResourceToken,
} from './tokens.js';

/** A decorator for a constructor parameter or a property. */
export type InjectDecorator = PropertyDecorator & ParameterDecorator;

/** A string in place of these options is the name of the connection. */
export interface InjectOptions {
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

export interface InjectConfigOptions extends ConnectionChoice {
  /** `ref` injects a `ConfigRef`, and `proxy` an object whose properties read the newest value. Default: `ref`. */
  readonly as?: 'ref' | 'proxy';
}

const injectNames = namesOf<InjectOptions>()({ connection: true });
const configNames = namesOf<InjectConfigOptions>()({ ...choiceNames, as: true });

/**
 * Injects the ConclaveClient of a connection. The module must import the connection's module or a
 * `forFeature` of it, unless the connection is global.
 */
export function InjectConclave(options?: string | InjectOptions): InjectDecorator {
  return inject(getConclaveToken(connectionOf('@InjectConclave', options)));
}

/** Injects the DistributedMutex with this name. List the name in `forFeature([], { locks: […] })`. */
export function InjectLock(lock: string, options?: string | InjectOptions): InjectDecorator {
  return inject(getLockToken(lock, connectionOf('@InjectLock', options)));
}

/** Injects the Election with this name. List the name in `forFeature([], { elections: […] })`. */
export function InjectElection(election: string, options?: string | InjectOptions): InjectDecorator {
  return inject(getElectionToken(election, connectionOf('@InjectElection', options)));
}

/** Injects the Resource of this name, which the module must import with `ConclaveModule.forResource`. */
export function InjectResource(resource: string, options?: string | InjectOptions): InjectDecorator {
  return inject(getResourceToken(resource, connectionOf('@InjectResource', options)));
}

/**
 * Injects the ConfigRef of a config class. With `as: 'proxy'` it injects an object of the class whose
 * properties always read the newest value. `forFeature([…])` must name the class.
 */
export function InjectConfig(
  configClass: ConfigClassRef<object>,
  options: InjectConfigOptions = {},
): InjectDecorator {
  const connection = chosenConnection(options);
  checkOptions('@InjectConfig', options, configNames);
  const tokenOf = options.as === 'proxy' ? getConfigProxyToken : getConfigToken;
  return inject(tokenOf(configClass, connection));
}

function inject(token: Parameters<typeof Inject>[0]): InjectDecorator {
  return (target: object, key: string | symbol | undefined, index?: number) => {
    rejectStandardDecorator('an @Inject… decorator of Conclave', key);
    Inject(token)(target, key, index as number);
  };
}

function connectionOf(decorator: string, options: string | InjectOptions | undefined): string | undefined {
  if (typeof options !== 'object') return options;
  checkOptions(decorator, options, injectNames);
  return options.connection;
}
