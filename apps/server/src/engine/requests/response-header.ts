import { Buffer } from 'node:buffer';
import { listed, type Pieces, WireWriter } from '@conclave/protocol';
import { varintSize, writeVarint } from '../mvcc/varint.js';

/**
 * Encodes etcdserverpb.ResponseHeader in front of a response's other fields. Cluster, member and term rarely
 * change, so their bytes are cached, and all responses at one revision share one header.
 */
export class ResponseHeader {
  private readonly identity: Buffer;
  private term = -1;
  private termField: Buffer = Buffer.alloc(0);
  private last: Buffer | undefined;
  private lastRevision = 0;

  constructor(
    clusterId: bigint,
    memberId: bigint,
    private readonly currentTerm: () => number,
  ) {
    this.identity = new WireWriter(32).bigint(1, clusterId).bigint(2, memberId).take();
  }

  /** A whole response in one piece: the header with `revision`, and then `body`. */
  response(revision: number, body: Uint8Array): Buffer {
    return Buffer.concat([this.field(revision), body]);
  }

  /** Like `response`, but nothing is copied. */
  before(revision: number, body: Pieces): Pieces {
    return body.length === 0 ? this.field(revision) : [this.field(revision), ...listed(body)];
  }

  /** The header as field 1 of a response. Revision 0 is omitted. */
  field(revision: number): Buffer {
    const term = this.currentTerm();
    if (term !== this.term) {
      this.term = term;
      this.termField = new WireWriter(16).uint(4, term).take();
    } else if (revision === this.lastRevision && this.last !== undefined) return this.last;
    this.lastRevision = revision;
    return (this.last = this.encode(revision));
  }

  private encode(revision: number): Buffer {
    const { identity, termField } = this;
    const length = identity.length + (revision === 0 ? 0 : 1 + varintSize(revision)) + termField.length;
    const field = Buffer.allocUnsafe(2 + length);
    let at = 0;
    field[at++] = 0x0a;
    field[at++] = length;
    for (let index = 0; index < identity.length; index++) field[at++] = identity[index];
    if (revision !== 0) {
      field[at++] = 0x18;
      at = writeVarint(field, at, revision);
    }
    for (let index = 0; index < termField.length; index++) field[at++] = termField[index];
    return field;
  }
}
