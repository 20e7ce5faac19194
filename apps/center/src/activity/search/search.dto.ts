import { searchLimitMax, type SearchQuery } from '@conclave/center-api';
import { ApiProperty } from '@nestjs/swagger';
import { IsString, MaxLength } from 'class-validator';
import { OptionalNumber, OptionalText, textMax } from '../../platform/dto/query-fields.js';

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

  @OptionalNumber('Results per group; default 8.', 1, searchLimitMax)
  readonly limit?: number;
}
