import { type MigrationInterface, type QueryRunner } from 'typeorm';

export class AddCreationTime1710000000000 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE note ADD created_at TIMESTAMPTZ NOT NULL DEFAULT now()');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE note DROP created_at');
  }
}
