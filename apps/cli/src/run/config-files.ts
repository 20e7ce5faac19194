import { ConfigFile } from './config-file.js';

/** The files that the command reads, which change together. Contents and candidates are in the order of the paths. */
export class ConfigFiles {
  /** The contents of the last complete replacement. */
  private contents: readonly string[] = [];

  private constructor(private readonly files: readonly ConfigFile[]) {}

  /** @throws UsageError */
  static open(paths: readonly string[]): ConfigFiles {
    return new ConfigFiles(paths.map((path) => ConfigFile.open(path)));
  }

  /** Writes all copies before it replaces any file, so that a full disk does not mix two releases. @throws FileWriteError */
  replace(contents: readonly string[]): void {
    const candidates = this.writeCandidates(contents);
    let replaced = 0;
    try {
      for (const [at, file] of this.files.entries()) {
        file.commit(candidates[at], contents[at]);
        replaced++;
      }
      this.contents = contents;
    } catch (error) {
      for (const [at, previous] of this.contents.slice(0, replaced).entries())
        this.files[at].replace(previous);
      throw error;
    } finally {
      this.discard(candidates);
    }
  }

  /** Returns the paths of the copies. @throws FileWriteError, and then leaves no copy. */
  writeCandidates(contents: readonly string[]): readonly string[] {
    const candidates: string[] = [];
    try {
      for (const [at, file] of this.files.entries()) candidates.push(file.writeCandidate(contents[at]));
    } catch (error) {
      this.discard(candidates);
      throw error;
    }
    return candidates;
  }

  discard(candidates: readonly string[]): void {
    for (const [at, candidate] of candidates.entries()) this.files[at].discard(candidate);
  }

  /** Deletes the candidates of checks that are still running. */
  close(): void {
    for (const file of this.files) file.close();
  }
}
