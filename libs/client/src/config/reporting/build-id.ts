import { createHash } from 'node:crypto';
import { packageVersion } from '../../base/package-version.js';
import { sdkVersion } from '../../base/sdk-version.js';
import { type ConfigSettings } from '../model/config-options.js';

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
    // Read once, so that no later report waits for a disk.
    const version = (this.version ??=
      packageVersion() ?? this.settings.environment['npm_package_version'] ?? '');
    const inputs = JSON.stringify([this.declarations(), version, sdkVersion]);
    return createHash('sha256').update(inputs).digest('hex').slice(0, 12);
  }
}
