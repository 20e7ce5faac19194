import { Column, Entity, Index } from 'typeorm';
import { IndexedRow } from './indexed-row.js';

/** A searchable text: a value that is in force, or the comment of a release. */
@Entity('indexed_text')
@Index('indexed_text_source', ['source'])
@Index('indexed_text_name', ['name'])
export class IndexedText extends IndexedRow {
  @Column('text')
  kind!: 'value' | 'release';

  /** For a value: its path as it is written. */
  @Column('text')
  path!: string;

  @Column('text')
  text!: string;

  /** The start of the path, in lower case. */
  @Column('text')
  name!: string;

  /** Names, path and text in lower case. The search looks for the typed words here. */
  @Column('text')
  folded!: string;
}
