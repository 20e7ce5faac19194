import { type Readable } from 'node:stream';

/** Shows whether a reader is waiting for a Node.js stream. The stream's own state also counts the reads that fill its buffer. */
export class StreamDemand {
  private wantsChunk = true;
  private isNotifying = false;

  constructor(private readonly stream: Readable) {
    stream.on('newListener', (event) => (this.wantsChunk ||= event === 'readable'));
  }

  get isAwaited(): boolean {
    const { stream } = this;
    // Version 2 of the package readable-stream has only the private member.
    const state = Reflect.get(stream, '_readableState') as { readonly flowing?: boolean | null } | undefined;
    const isFlowing = (stream.readableFlowing ?? state?.flowing) === true;
    return isFlowing || (this.wantsChunk && stream.listenerCount('readable') > 0);
  }

  /** A listener that reads at once waits for the next event. An iterator reads again when it wants more. */
  noteRead(chunk: unknown): void {
    this.wantsChunk = chunk === null || this.isNotifying;
  }

  /** Runs the listeners of the event `readable`. */
  notify(emit: () => boolean): boolean {
    this.wantsChunk = false;
    this.isNotifying = true;
    try {
      return emit();
    } finally {
      this.isNotifying = false;
    }
  }
}
