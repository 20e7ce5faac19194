import { type TimelineQuery } from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { IsIn, IsOptional, IsString, Matches } from 'class-validator';
import { limitMax, OptionalNumber, timeMax } from '../../platform/dto/query-fields.js';

const selections = ['releases', 'notable'] as const;

export class TimelineQueryDto implements TimelineQuery {
  @OptionalNumber('Milliseconds since the Unix epoch.', 0, timeMax)
  readonly since?: number;

  @OptionalNumber('Only rows before this time, in milliseconds since the Unix epoch.', 0, timeMax)
  readonly until?: number;

  @ApiPropertyOptional({ description: "The id of the previous page's last row." })
  @IsOptional()
  @Matches(/^\d{16}-[\w-]{1,100}$/, { message: 'before must be the id of a row' })
  readonly before?: string;

  @OptionalNumber('Default 20.', 1, limitMax)
  readonly limit?: number;

  @ApiPropertyOptional({
    description:
      "`releases` lists only releases, rollouts and requests. `notable` leaves new builds and token events out of an environment's timeline.",
    enum: selections,
  })
  @IsOptional()
  @IsIn(selections)
  readonly only?: (typeof selections)[number];
}

export class InheritedChangesQuery {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;
}
