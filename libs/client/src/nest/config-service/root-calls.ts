import { type DynamicModule, type FactoryProvider } from '@nestjs/common';
import { type ModulesContainer } from '@nestjs/core';
import { dotenvPath } from '../../process/dotenv-files.js';
import { providersOf } from '../module/registrations.js';
import { type NestConfig } from './config-host.js';

/** The documented options of `ConfigModule.forRoot` that decide the value of a variable that is not set. */
export interface RootOptions {
  readonly envFilePath?: unknown;
  readonly ignoreEnvFile?: unknown;
  readonly parser?: unknown;
  readonly skipProcessEnv?: boolean;
  readonly validate?: unknown;
  readonly validationSchema?: unknown;
}

/** One call of `ConfigModule.forRoot`. */
export interface RootCall {
  /** The absolute paths of the files that it loads. Earlier ones take precedence. */
  readonly envFiles: readonly string[];
  readonly validates: boolean;
  /** False if the service may return something else than the lines of these files, as dotenv parses them. */
  readonly usesDotenvValues: boolean;
}

/** By the factory of the ConfigService that the call has provided. */
const calls = new WeakMap<object, RootCall>();
const observed = new WeakSet<object>();

/** The files of all recorded calls, including those that are in no application. */
export const observedEnvFiles = new Set<string>();

/** Records the options of the following calls of `ConfigModule.forRoot`. It changes neither them nor the result. */
export function observeRootCalls(peer: NestConfig): void {
  const { ConfigModule } = peer;
  if (observed.has(ConfigModule)) return;
  observed.add(ConfigModule);
  const { forRoot } = ConfigModule;
  ConfigModule.forRoot = function (options) {
    const call = rootCallOf(options ?? {});
    for (const path of call.envFiles) observedEnvFiles.add(path);
    const record = (module: DynamicModule): DynamicModule => {
      const factory = serviceFactoryIn(module, peer);
      if (factory !== undefined) calls.set(factory, call);
      return module;
    };
    const result = forRoot.call(this, options);
    // The first versions of the peer range return no promise.
    return 'then' in result ? result.then(record) : record(result);
  };
}

/** The calls of `ConfigModule.forRoot` in an application. Undefined if one of them came before {@link observeRootCalls}. */
export function rootCallsOf(modules: ModulesContainer, peer: NestConfig): readonly RootCall[] | undefined {
  // All calls of `forFeature` provide the service with the same code.
  const featureSource = String(serviceFactoryIn(peer.ConfigModule.forFeature(noValues), peer));
  const factories = providersOf(modules)
    .filter(({ host, token }) => host?.metatype === peer.ConfigModule && token === peer.ConfigService)
    .map(({ metatype }) => metatype)
    .filter((factory) => String(factory) !== featureSource);
  const known = factories.flatMap((factory) => calls.get(factory as object) ?? []);
  // One provider comes from the SDK's plain import of ConfigModule.
  return known.length === factories.length - 1 ? known : undefined;
}

function noValues(): object {
  return {};
}

function rootCallOf(options: RootOptions): RootCall {
  const validates = Boolean(options.validate ?? options.validationSchema);
  // A list can have gaps, as in `[process.env.ENV_FILE, '.env']`.
  const entries = options.ignoreEnvFile ? [] : [options.envFilePath || '.env'].flat().filter(Boolean);
  const paths = entries.filter((entry) => typeof entry === 'string');
  const isVisible = validates || options.skipProcessEnv !== true;
  return {
    envFiles: paths.map(dotenvPath),
    validates,
    usesDotenvValues: paths.length === entries.length && options.parser === undefined && isVisible,
  };
}

function serviceFactoryIn({ providers = [] }: DynamicModule, peer: NestConfig): object | undefined {
  const all = providers as readonly Partial<FactoryProvider>[];
  return all.find(({ provide }) => provide === peer.ConfigService)?.useFactory;
}
