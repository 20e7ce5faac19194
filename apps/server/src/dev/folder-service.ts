import { type ConclaveClient } from '@conclave/client';
import { placeOf } from '@conclave/config-model';
import { changeLine, foreignLine, mistakeLine } from './dev-report.js';
import { FolderAgreement } from './folder-agreement.js';
import { FolderPublisher } from './folder-publisher.js';
import { type FolderMistake, type FolderScan, FolderScanner, nameOf } from './folder-scan.js';
import { FolderUpdate } from './folder-update.js';
import { type ReleaseInForce, ReleasesInForce } from './releases-in-force.js';

export interface FolderServiceOptions {
  readonly folder: string;
  /** The environment of files that are directly in the folder of their app. */
  readonly env: string;
  readonly print: (line: string) => void;
  readonly wall: () => number;
}

/**
 * Keeps store and folder equal, and prints each change and each mistake once.
 *
 * Invariant: `told` has the printed message for each file that cannot be used now. `releases` has the
 * releases in force by namespace.
 */
export class FolderService {
  private readonly scanner: FolderScanner;
  private readonly publisher: FolderPublisher;
  private readonly inForce: ReleasesInForce;
  private readonly update: FolderUpdate;
  private readonly releases = new Map<string, bigint>();
  private told = new Map<string, string>();
  private trouble: string | undefined;

  constructor(
    client: ConclaveClient,
    private readonly options: FolderServiceOptions,
  ) {
    this.scanner = new FolderScanner(options.folder, options.env);
    this.inForce = new ReleasesInForce(client);
    const agreement = new FolderAgreement();
    this.publisher = new FolderPublisher(client, agreement, options.wall);
    this.update = new FolderUpdate(client, options.folder, agreement);
  }

  /**
   * Looks at the folder and publishes changes. Never rejects: problems are printed, and the next call tries
   * again.
   */
  async look(isFirst = false): Promise<void> {
    try {
      const scan = await this.scanner.scan();
      const inForce = await this.inForce.read();
      const foreign = await this.update.take(scan, inForce);
      for (const release of foreign) this.options.print(foreignLine(release));
      const rejected = await this.publish(
        foreign.length === 0 ? scan : await this.scanner.scan(),
        inForce,
        isFirst,
      );
      this.tell([...scan.mistakes, ...rejected]);
      if (this.trouble !== undefined) this.options.print('recovered');
      this.trouble = undefined;
    } catch (error) {
      const trouble = error instanceof Error ? error.message : String(error);
      if (trouble !== this.trouble) this.options.print(`error      ${trouble}; retrying`);
      this.trouble = trouble;
    }
  }

  private async publish(
    scan: FolderScan,
    inForce: readonly ReleaseInForce[],
    isFirst: boolean,
  ): Promise<readonly FolderMistake[]> {
    const { changes, mistakes } = await this.publisher.publish(scan, inForce);
    for (const change of changes) {
      if (change.kind === 'withdrawn') this.releases.delete(nameOf(change.id));
      else this.releases.set(nameOf(change.id), change.release);
      if (isFirst || change.kind !== 'unchanged') this.options.print(changeLine(change));
    }
    return mistakes;
  }

  private tell(mistakes: readonly FolderMistake[]): void {
    const now = new Map(mistakes.map((mistake) => [mistake.file, this.lineOf(mistake)]));
    for (const [file, line] of now) if (this.told.get(file) !== line) this.options.print(line);
    for (const file of this.told.keys()) if (!now.has(file)) this.options.print(`fixed      ${file}`);
    this.told = now;
  }

  private lineOf(mistake: FolderMistake): string {
    const { folder, env } = this.options;
    const place = placeOf(mistake.file, env);
    const inForce = place.kind === 'document' ? this.releases.get(nameOf(place.id)) : undefined;
    return mistakeLine(folder, mistake, inForce);
  }
}
