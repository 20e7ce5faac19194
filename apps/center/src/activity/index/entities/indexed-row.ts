import { Column, PrimaryGeneratedColumn } from 'typeorm';

/**
 * The columns of all tables in the index. Each row is made from one key of the store, and deleted together
 * with that key.
 */
export abstract class IndexedRow {
  @PrimaryGeneratedColumn()
  id!: number;

  /** The key in the store that the row was made from. */
  @Column('text')
  source!: string;

  /** This column and the next three are empty when the key does not name them. */
  @Column('text')
  env!: string;

  @Column('text')
  app!: string;

  @Column('text')
  namespace!: string;

  /** The release number with 20 digits, so that text compares like numbers. */
  @Column('text')
  release!: string;
}
