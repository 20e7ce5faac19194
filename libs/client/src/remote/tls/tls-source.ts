import { readFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { durationMs } from '../../base/duration.js';
import { InvalidArgumentError, TlsError } from '../../base/errors.js';
import { type ClientWarning } from '../../base/host.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type TlsOptions } from '../../base/transport.js';
import { areFiles, checkTls, faultOf, type TlsFiles } from './tls-options.js';

/** Reads a whole file. Rejects with the error of the system. */
export type ReadPemFile = (path: string) => Promise<Uint8Array>;

/** Gives the TLS options for the next encrypted connection. */
export interface TlsSource {
  /** Undefined when there are no TLS options. @throws TlsError (rejects) when the files were never usable. */
  next(): Promise<TlsOptions | undefined>;
  /** Like `next`, without reading the files again. */
  current(): TlsOptions | undefined;
  stop(): void;
}

export interface TlsSourceOptions {
  readonly clock: Clock;
  readonly warn: (warning: ClientWarning) => void;
  /** The CA certificates (PEM) to trust unless the TLS options name others. */
  readonly defaultCa?: string | undefined;
  /** Default: reads from the disk of this machine. */
  readonly readFile?: ReadPemFile;
}

/**
 * @throws InvalidArgumentError for options that cannot work. Missing files are not refused, since they may
 * appear later.
 */
export function tlsSource(tls: TlsOptions | TlsFiles | undefined, options: TlsSourceOptions): TlsSource {
  if (tls !== undefined) checkTls(tls);
  if (tls !== undefined && areFiles(tls)) return new FileTlsSource(tls, options);
  const fixed = withDefaultCa(tls, options);
  return { next: () => Promise.resolve(fixed), current: () => fixed, stop: () => undefined };
}

function withDefaultCa(tls: TlsOptions | undefined, { defaultCa }: TlsSourceOptions): TlsOptions | undefined {
  return defaultCa === undefined ? tls : { ...tls, ca: tls?.ca ?? defaultCa };
}

/**
 * Certificate and key are replaced one after the other, so for a moment they do not match. They are read
 * again after this time.
 */
const secondLookMs = 1_000;

/**
 * Reads certificates from files.
 *
 * Invariant: `good` is the newest set of files that was usable as a whole.
 */
class FileTlsSource implements TlsSource {
  private good: TlsOptions | undefined;
  private looking: Promise<string | undefined> | undefined;
  private timer: Timer | undefined;
  private readonly everyMs: number;
  private failures = 0;
  private hasWarned = false;
  private isStopped = false;

  constructor(
    private readonly files: TlsFiles,
    private readonly options: TlsSourceOptions,
  ) {
    this.everyMs = durationMs(files.reloadEvery ?? '1m', 'tls.reloadEvery');
    if (this.everyMs <= 0) throw new InvalidArgumentError('tls.reloadEvery: must be greater than 0');
  }

  async next(): Promise<TlsOptions | undefined> {
    return this.current(await this.look());
  }

  current(fault?: string): TlsOptions {
    if (this.good !== undefined) return this.good;
    throw new TlsError('files', `tls: ${fault ?? 'the files could not be read'}`);
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  /** Reads all files once. Calls meanwhile share the same reading. Returns what is wrong, if anything. */
  private look(): Promise<string | undefined> {
    this.looking ??= this.read()
      .then((found) => this.take(found))
      .finally(() => {
        this.looking = undefined;
      });
    return this.looking;
  }

  private take(found: TlsOptions | string): string | undefined {
    const fault = typeof found === 'string' ? found : this.adopt(found);
    if (fault === undefined) {
      this.failures = 0;
      this.hasWarned = false;
    } else {
      this.failures += 1;
    }
    // The first failure may be a replacement that is half done. A second failure is worth a warning.
    if (fault !== undefined && this.failures > 1) this.warnOnce(fault);
    this.arm(this.failures === 1 ? Math.min(secondLookMs, this.everyMs) : this.everyMs);
    return fault;
  }

  /** Unchanged files keep their object, so that neither this check nor the transport parses them again. */
  private adopt(found: TlsOptions): string | undefined {
    const complete = withDefaultCa(found, this.options);
    if (isDeepStrictEqual(complete, this.good)) return undefined;
    const fault = faultOf(found);
    if (fault === undefined) this.good = complete;
    return fault;
  }

  private async read(): Promise<TlsOptions | string> {
    const { caFile, certFile, keyFile, serverName } = this.files;
    const faults: string[] = [];
    const read = async (option: string, path: string | undefined): Promise<Uint8Array | undefined> => {
      if (path === undefined) return undefined;
      try {
        return await (this.options.readFile ?? readFile)(path);
      } catch (error) {
        faults.push(
          `${option}: ${path} cannot be read (${error instanceof Error ? error.message : String(error)})`,
        );
        return undefined;
      }
    };
    const [ca, cert, key] = await Promise.all([
      read('caFile', caFile),
      read('certFile', certFile),
      read('keyFile', keyFile),
    ]);
    if (faults.length > 0) return faults.join('; ');
    return {
      ...(ca === undefined ? {} : { ca }),
      ...(cert === undefined ? {} : { cert }),
      ...(key === undefined ? {} : { key }),
      ...(serverName === undefined ? {} : { serverName }),
    };
  }

  private warnOnce(fault: string): void {
    if (this.hasWarned) return;
    this.hasWarned = true;
    const consequence =
      this.good === undefined ? 'no encrypted connection can be made' : 'the last good ones stay in use';
    this.options.warn({ code: 'tls-files-unusable', message: `tls: ${fault}; ${consequence}` });
  }

  private arm(delayMs: number): void {
    this.timer?.cancel();
    if (this.isStopped) return;
    this.timer = this.options.clock.setTimer(delayMs, () => void this.look());
  }
}
