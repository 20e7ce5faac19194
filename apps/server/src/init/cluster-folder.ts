import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeTextLeniently } from '@conclave/config-model';
import { InitError } from './init-error.js';

/** The output folder. A run collects its files in memory, so a failed check changes nothing. */
export class ClusterFolder {
  private readonly created = new Map<string, string>();
  private readonly replaced = new Map<string, string>();
  private readonly moved = new Map<string, string>();

  constructor(readonly root: string) {}

  path(file: string): string {
    return join(this.root, file);
  }

  has(file: string): boolean {
    return this.created.has(file) || this.replaced.has(file) || existsSync(this.path(file));
  }

  /** Also returns the files of this run that are not written yet. */
  readText(file: string, nextStep = 'restore it from your backup'): string {
    if (!this.has(file)) throw new InitError(`${this.path(file)} does not exist`, nextStep);
    return this.replaced.get(file) ?? this.created.get(file) ?? textOf(readFileSync(this.path(file)));
  }

  create(file: string, content: string): void {
    if (this.has(file))
      throw new InitError(`${this.path(file)} already exists`, 'move it away, or choose another --dir');
    this.created.set(file, content);
  }

  /** Creates or replaces a file. It must not hold the only copy of a key. */
  replace(file: string, content: string): void {
    this.replaced.set(file, content);
  }

  /** Saves a file as `file.N`, before it is replaced. */
  keepCopy(file: string): void {
    let number = 1;
    while (this.has(`${file}.${number}`)) number++;
    this.create(`${file}.${number}`, this.readText(file));
  }

  /** The sorted names of the folders on disk. */
  foldersIn(parent: string): string[] {
    const entries = this.has(parent) ? readdirSync(this.path(parent), { withFileTypes: true }) : [];
    return entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : [])).sort();
  }

  /** Moves a folder to `target`, or to `target.N` if that exists. Returns its new path, if there is a folder. */
  moveAside(source: string, target: string): string | undefined {
    if (!this.has(source)) return undefined;
    let free = target;
    for (let number = 1; this.has(free) || [...this.moved.values()].includes(free); number++)
      free = `${target}.${number}`;
    this.moved.set(source, free);
    return this.path(free);
  }

  /** Existing files are replaced only after everything is on disk. */
  commit(): void {
    const temporary = (file: string): string => `${file}.${process.pid}.new`;
    const files = [
      ...this.created,
      ...[...this.replaced].map(([file, text]) => [temporary(file), text] as const),
    ];
    const written: string[] = [];
    try {
      for (const target of this.moved.values())
        mkdirSync(dirname(this.path(target)), { recursive: true, mode: 0o700 });
      for (const [file, content] of files) {
        const path = this.path(file);
        mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
        writeFileSync(path, '', { flag: 'wx', mode: file.endsWith('ca.crt') ? 0o644 : 0o600 });
        written.push(path);
        writeFileSync(path, content, { flush: true });
      }
    } catch (error) {
      for (const path of written) rmSync(path);
      throw new InitError(
        `cannot write to ${this.root} (${(error as Error).message})`,
        'fix the cause and retry',
      );
    }
    for (const file of this.replaced.keys()) renameSync(this.path(temporary(file)), this.path(file));
    for (const [source, target] of this.moved) renameSync(this.path(source), this.path(target));
  }
}

/** Accepts the byte order marks, UTF-16 and line endings that Windows tools write. */
export function textOf(bytes: Buffer): string {
  return decodeTextLeniently(bytes).replaceAll(/\r\n?/g, '\n');
}
