import { BadRequestException, Injectable, NotFoundException } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import { Cron } from '@nestjs/schedule';
import { InjectRepository } from '@nestjs/typeorm';
import { LessThan, Repository } from 'typeorm';
import { CacheService } from '../cache/cache.service';
import { Note } from './note.entity';
import { TranslatorService } from './translator.service';

const dayMs = 86_400_000;

@Injectable()
export class NotesService {
  constructor(
    @InjectRepository(Note) private readonly notes: Repository<Note>,
    private readonly cache: CacheService,
    private readonly config: ConfigService,
    private readonly translator: TranslatorService,
  ) {}

  /** The latest notes, oldest first. */
  list(): Promise<string[]> {
    const take = this.config.getOrThrow<number>('NOTES_PAGE_SIZE');
    return this.cache.get('notes', async () =>
      (await this.notes.find({ order: { id: 'DESC' }, take })).map(({ text }) => text).reverse(),
    );
  }

  async search(words: string): Promise<string[]> {
    const found = await this.notes.query<Pick<Note, 'text'>[]>(
      'SELECT text FROM note WHERE to_tsvector($1::regconfig, text) @@ plainto_tsquery($1, $2) LIMIT $3',
      [this.config.getOrThrow('SEARCH_LANGUAGE'), words, this.config.getOrThrow('NOTES_PAGE_SIZE')],
    );
    return found.map(({ text }) => text);
  }

  async add(text: string): Promise<void> {
    const spam = new RegExp(this.config.getOrThrow<string>('SPAM_PATTERN'), 'i');
    if (spam.test(text)) throw new BadRequestException('the text looks like spam');
    await this.notes.insert({ text });
    await this.cache.delete('notes');
  }

  /** Replaces a note with its translation. The row lock keeps concurrent requests from overwriting each other. */
  async translate(id: number): Promise<void> {
    await this.notes.manager.transaction(async (manager) => {
      const note = await manager.findOne(Note, { where: { id }, lock: { mode: 'pessimistic_write' } });
      if (note === null) throw new NotFoundException();
      await manager.update(Note, id, { text: await this.translator.translate(note.text) });
    });
    await this.cache.delete('notes');
  }

  @Cron('0 3 * * *', { name: 'purge', timeZone: 'UTC' })
  async purge(): Promise<void> {
    const days = this.config.getOrThrow<number>('NOTES_RETENTION_DAYS');
    await this.notes.delete({ createdAt: LessThan(new Date(Date.now() - days * dayMs)) });
    await this.cache.delete('notes');
  }
}
