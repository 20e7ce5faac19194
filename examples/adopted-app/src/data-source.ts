import 'dotenv/config';
import { DataSource } from 'typeorm';
import databaseConfig from './config/database.config';
import { Note } from './notes/note.entity';

/** For the TypeORM CLI and the seed script, which run without Nest. */
export default new DataSource({
  type: 'postgres',
  ...databaseConfig(),
  entities: [Note],
  migrations: [`${__dirname}/migrations/*.{js,ts}`],
});
