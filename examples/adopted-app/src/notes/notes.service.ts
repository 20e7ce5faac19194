import { Injectable } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import { Cron } from '@nestjs/schedule';
import { InjectRepository } from '@nestjs/typeorm';
import { LessThan, Repository } from 'typeorm';
import { CacheService } from '../cache/cache.service';
import { Note } from './note.entity';

const dayMs = 86_400_000;

@Injectable()
export class NotesService {
  constructor(
    @InjectRepository(Note) private readonly notes: Repository<Note>,
    private readonly cache: CacheService,
    private readonly config: ConfigService,
  ) {}

  list(): Promise<string[]> {
    return this.cache.get('notes', async () =>
      (await this.notes.find({ order: { id: 'ASC' } })).map(({ text }) => text),
    );
  }

  async add(text: string): Promise<void> {
    await this.notes.insert({ text });
    await this.cache.delete('notes');
  }

  @Cron('0 3 * * *', { name: 'purge', timeZone: 'UTC' })
  async purge(): Promise<void> {
    const days = this.config.getOrThrow<number>('NOTES_RETENTION_DAYS');
    await this.notes.delete({ createdAt: LessThan(new Date(Date.now() - days * dayMs)) });
    await this.cache.delete('notes');
  }
}
