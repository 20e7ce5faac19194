import { Column, Entity, Index } from 'typeorm';
import { IndexedRow } from './indexed-row.js';

/**
 * An entry of the audit. The table has one row for each namespace of the entry, or a single row if there is
 * none.
 */
@Entity('indexed_audit')
@Index('indexed_audit_source', ['source'])
@Index('indexed_audit_revision', ['revision', 'entry'])
export class IndexedAudit extends IndexedRow {
  /** The id of the entry; its first 20 digits are the time. */
  @Index('indexed_audit_entry')
  @Column('text')
  entry!: string;

  /** The store revision that wrote the entry, with 20 digits. Empty in rows that an earlier release indexed. */
  @Column('text', { default: '' })
  revision!: string;

  /** The names of the author, the editors and the approver in lower case, one on each line. */
  @Column('text')
  actor!: string;

  @Column('text')
  action!: string;
}
