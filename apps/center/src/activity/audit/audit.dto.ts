import { type AuditQuery } from '@conclave/center-api';
import { ApiPropertyOptional } from '@nestjs/swagger';
import { IsOptional, Matches } from 'class-validator';
import { limitMax, OptionalNumber, OptionalText, timeMax } from '../../platform/dto/query-fields.js';

export class AuditQueryDto implements AuditQuery {
  @OptionalText('An environment.')
  readonly env?: string;

  @OptionalText('A part of the name of the author, an editor or the approver.')
  readonly by?: string;

  @OptionalText('An app.')
  readonly app?: string;

  @OptionalText('A namespace.')
  readonly namespace?: string;

  @OptionalText('Only releases that changed a path with this text in it.')
  readonly changed?: string;

  @OptionalText('Such as `released`.')
  readonly action?: string;

  @OptionalNumber('Milliseconds since the Unix epoch.', 0, timeMax)
  readonly since?: number;

  @OptionalNumber('Only entries before this time, in milliseconds since the Unix epoch.', 0, timeMax)
  readonly until?: number;

  @ApiPropertyOptional({ description: 'Only entries older than the one with this id.' })
  @IsOptional()
  @Matches(/^[0-9a-f-]{1,40}$/)
  readonly before?: string;

  @OptionalNumber('Default 50.', 1, limitMax)
  readonly limit?: number;
}
