import { type AuditQuery, type SearchQuery } from '@conclave/center-api';
import { applyDecorators } from '@nestjs/common';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import { IsInt, IsOptional, IsString, Matches, Max, MaxLength, Min } from 'class-validator';

const limitMax = 100;
const textMax = 1_000;
/** The latest time that a JavaScript Date can hold. */
const timeMax = 8_640_000_000_000_000;

function OptionalText(description: string): PropertyDecorator {
  return applyDecorators(ApiPropertyOptional({ description }), IsOptional(), IsString(), MaxLength(textMax));
}

function OptionalNumber(description: string, min: number, max: number): PropertyDecorator {
  const number = [Type(() => Number), IsInt(), Min(min), Max(max)];
  return applyDecorators(ApiPropertyOptional({ description, type: Number }), IsOptional(), ...number);
}

export class SearchQueryDto implements SearchQuery {
  @ApiProperty({
    example: 'payment timeout',
    description: 'Words that must all match, ignoring case.',
  })
  @IsString()
  @MaxLength(textMax)
  readonly text!: string;

  @OptionalText('Only this environment, and items without an environment.')
  readonly env?: string;

  @OptionalNumber('Results per kind; default 8.', 1, limitMax)
  readonly limit?: number;
}

export class AuditQueryDto implements AuditQuery {
  @OptionalText('An environment.')
  readonly env?: string;

  @OptionalText("A part of the author's name.")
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

  @ApiPropertyOptional({ description: 'Only entries with smaller ids.' })
  @IsOptional()
  @Matches(/^[0-9a-f-]{1,40}$/)
  readonly before?: string;

  @OptionalNumber('Default 50.', 1, limitMax)
  readonly limit?: number;
}
