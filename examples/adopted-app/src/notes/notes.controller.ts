import { BadRequestException, Body, Controller, Get, Post, UseGuards } from '@nestjs/common';
import { JwtGuard } from '../auth/jwt.guard';
import { MaintenanceGuard } from '../maintenance.guard';
import { NotesService } from './notes.service';

@Controller('notes')
@UseGuards(MaintenanceGuard, JwtGuard)
export class NotesController {
  constructor(private readonly notes: NotesService) {}

  @Get()
  list(): Promise<string[]> {
    return this.notes.list();
  }

  @Post()
  add(@Body('text') text: unknown): Promise<void> {
    if (typeof text !== 'string') throw new BadRequestException('text must be a string');
    return this.notes.add(text);
  }
}
