import { createHash } from 'node:crypto';
import { sdkVersion } from '../base/sdk-version.js';
import { type ConfigSettings } from './config-options.js';
import { textOf } from './release-choice.js';

/** Identifies the code of an instance. Instances with the same build are assumed to validate alike. */
export class BuildId {
  private version: Promise<string> | undefined;

  /** @param declarations returns a stable description of the config classes in use. */
  constructor(
    private readonly settings: Pick<ConfigSettings, 'build' | 'environment' | 'files'>,
    private readonly declarations: () => unknown,
  ) {}

  /** The default changes when the application begins to use another config class. Never rejects. */
  async current(): Promise<string> {
    if (this.settings.build !== undefined) return this.settings.build;
    const version = await (this.version ??= this.packageVersion());
    const inputs = JSON.stringify([this.declarations(), version, sdkVersion]);
    return createHash('sha256').update(inputs).digest('hex').slice(0, 12);
  }

  /** The version of the application's package; empty when it is unknown. */
  private async packageVersion(): Promise<string> {
    const { environment, files } = this.settings;
    try {
      const bytes = await files.read('package.json');
      const { version } = (bytes === undefined ? {} : JSON.parse(textOf(bytes))) as { version?: unknown };
      if (typeof version === 'string') return version;
    } catch {
      // The working directory need not be the package, so an unreadable file is not an error.
    }
    return environment['npm_package_version'] ?? '';
  }
}
