import dataSource from './data-source';
import { Note } from './notes/note.entity';

async function seed(): Promise<void> {
  await dataSource.initialize();
  const notes = dataSource.getRepository(Note);
  if (!(await notes.exists())) await notes.insert({ text: 'Welcome' });
  await dataSource.destroy();
}

void seed();
