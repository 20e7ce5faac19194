import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { sdkVersion } from '../base/sdk-version.js';
import { type ConfigSettings } from './config-options.js';

/** Identifies the code of an instance. Instances with the same build are assumed to validate alike. */
export class BuildId {
  private version: string | undefined;

  /** @param declarations returns a stable description of the config classes in use. */
  constructor(
    private readonly settings: Pick<ConfigSettings, 'build' | 'environment'>,
    private readonly declarations: () => unknown,
  ) {}

  /** The default changes when the application begins to use another config class. */
  current(): string {
    if (this.settings.build !== undefined) return this.settings.build;
    const version = (this.version ??= this.packageVersion());
    const inputs = JSON.stringify([this.declarations(), version, sdkVersion]);
    return createHash('sha256').update(inputs).digest('hex').slice(0, 12);
  }

  /** The version of the application's package; empty when it is unknown. Read once, so no report waits for a disk. */
  private packageVersion(): string {
    const { environment } = this.settings;
    try {
      const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version?: unknown };
      if (typeof version === 'string') return version;
    } catch {
      // The working directory need not be the package, so an unreadable file is not an error.
    }
    return environment['npm_package_version'] ?? '';
  }
}
