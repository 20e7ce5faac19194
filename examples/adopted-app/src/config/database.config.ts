import { registerAs } from '@nestjs/config';
import { type DataSourceOptions } from 'typeorm';
import { CreateNotes1700000000000 } from '../migrations/1700000000000-create-notes';
import { Note } from '../notes/note.entity';

export const databaseConfig = registerAs('database', (): DataSourceOptions => ({
  type: 'sqljs',
  location: process.env.DB_FILE,
  autoSave: true,
  entities: [Note],
  migrations: [CreateNotes1700000000000],
}));
