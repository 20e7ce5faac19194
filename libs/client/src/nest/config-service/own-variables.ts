import { type ModulesContainer } from '@nestjs/core';
import { type NestConfig } from './config-host.js';
import { type Fallback, fallbackOf } from './removed-variables.js';
import { rootCallsOf } from './root-calls.js';
import { type ConfigServiceLike, ownReader } from './service-hooks.js';

/** How the application's ConfigModule gets its variables, apart from any release. */
export class OwnVariables {
  private readonly shared: object;
  private validates: boolean | undefined;

  /** @param service the one that ConfigModule provides. */
  constructor(
    service: ConfigServiceLike,
    private readonly modules: ModulesContainer,
    private readonly peer: NestConfig,
  ) {
    this.shared = service.internalConfig ?? {};
  }

  /** True when the application's own value is the result of ConfigModule's validation. */
  isValidated(name: string): boolean {
    this.validates ??= this.hasValidatedVariable();
    return this.validates && !this.isFromFactory(name);
  }

  /** Finds the value of a preloaded variable once its key is removed. Undefined if only a restart can find it. */
  fallbackOf(name: string): Fallback | undefined {
    const calls = rootCallsOf(this.modules, this.peer);
    return calls === undefined || this.isFromFactory(name) ? undefined : fallbackOf(name, calls);
  }

  private isFromFactory(name: string): boolean {
    return name in this.shared;
  }

  /** A service keeps the validated values in a private place. They are what it still finds in an empty environment. */
  private hasValidatedVariable(): boolean {
    // A new service has no cached variables.
    const read = ownReader(new this.peer.ConfigService(this.shared));
    const environment = process.env;
    process.env = {};
    try {
      return Object.keys(environment).some((name) => !this.isFromFactory(name) && read(name) !== undefined);
    } finally {
      process.env = environment;
    }
  }
}
