import { Column, Entity, PrimaryColumn } from 'typeorm';

/**
 * The revision up to which the index matches the store. The table has exactly one row, which the first
 * migration inserts.
 */
@Entity('index_position')
export class IndexPosition {
  @PrimaryColumn('integer')
  id!: number;

  /** The cluster id in hexadecimal; empty before anything was indexed. */
  @Column('text', { name: 'cluster_id' })
  clusterId!: string;

  /** The revision with 20 digits, so that text compares like numbers. */
  @Column('text')
  revision!: string;
}
