import {
  BadRequestException,
  Body,
  Controller,
  Get,
  Param,
  ParseIntPipe,
  Post,
  Query,
  UseGuards,
} from '@nestjs/common';
import { JwtGuard } from '../auth/jwt.guard';
import { MaintenanceGuard } from '../maintenance.guard';
import { RateLimitGuard } from '../rate-limit.guard';
import { NotesService } from './notes.service';

@Controller('notes')
@UseGuards(MaintenanceGuard, RateLimitGuard, JwtGuard)
export class NotesController {
  constructor(private readonly notes: NotesService) {}

  @Get()
  list(): Promise<string[]> {
    return this.notes.list();
  }

  @Get('search')
  search(@Query('words') words: string = ''): Promise<string[]> {
    return this.notes.search(words);
  }

  @Post()
  add(@Body('text') text: unknown): Promise<void> {
    if (typeof text !== 'string') throw new BadRequestException('text must be a string');
    return this.notes.add(text);
  }

  @Post(':id/translation')
  translate(@Param('id', ParseIntPipe) id: number): Promise<void> {
    return this.notes.translate(id);
  }
}
