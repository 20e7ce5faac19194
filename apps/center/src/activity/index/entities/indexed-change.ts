import { Column, Entity, Index } from 'typeorm';
import { IndexedRow } from './indexed-row.js';

/** Paths that a release changed. */
@Entity('indexed_change')
@Index('indexed_change_source', ['source'])
@Index('indexed_change_release', ['env', 'app', 'namespace', 'release'])
export class IndexedChange extends IndexedRow {
  /**
   * The key of the previous release, if the changes had to be found by comparing the two releases; otherwise
   * empty. The row is deleted together with either of them.
   */
  @Index('indexed_change_compared')
  @Column('text')
  compared!: string;

  /** The paths in lower case, one on each line. */
  @Column('text')
  path!: string;
}
