import { type ScheduledJobQuery } from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Transform } from 'class-transformer';
import { IsBoolean, IsOptional, IsString, MaxLength } from 'class-validator';
import { NameQueryDto } from '../coordination/coordination.dto.js';

export class ScheduledJobQueryDto extends NameQueryDto implements ScheduledJobQuery {
  @ApiPropertyOptional({ description: 'Lists only jobs that need attention.' })
  @IsOptional()
  @Transform(({ value }: { value: unknown }) => (value === 'true' ? true : value === 'false' ? false : value))
  @IsBoolean()
  readonly problems?: boolean;
}

export class ScheduledJobIdDto {
  @ApiProperty({ example: '/conclave/scopes/prod/shop/schedules/invoices' })
  @MaxLength(4_096)
  @IsString()
  readonly id!: string;
}
