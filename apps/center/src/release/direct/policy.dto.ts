import { type ReleasePolicy } from '@conclave/center-api';
import { applyDecorators } from '@nestjs/common';
import { ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import { IsBoolean, IsInt, IsNumber, IsObject, Max, Min, ValidateNested } from 'class-validator';
import { IsAbsentOr } from '../../pipeline/preflight/preflight.dto.js';

const bakeMaxMs = 24 * 60 * 60_000;

export class ReleasePolicyDto implements ReleasePolicy {
  @ApiPropertyOptional({
    description:
      'The percentage of instances that must apply the release. Default: all, except those that were already failing.',
  })
  @IsAbsentOr()
  @IsNumber()
  @Min(0)
  @Max(100)
  readonly percentage?: number;

  @ApiPropertyOptional({
    description: 'The deadline. Default: 60 s, which begin again while instances start.',
  })
  @IsAbsentOr()
  @IsInt()
  @Min(0)
  readonly timeoutMs?: number;

  @ApiPropertyOptional({
    description:
      'How long instances must run the release. Default: 60 s if it can be rolled back, otherwise 3 s.',
  })
  @IsAbsentOr()
  @IsInt()
  @Min(0)
  @Max(bakeMaxMs)
  readonly bakeMs?: number;

  @ApiPropertyOptional({
    description: "Roll back if instances fail with the release. Default: the environment's setting.",
  })
  @IsAbsentOr()
  @IsBoolean()
  readonly rollBack?: boolean;
}

/** Declares the optional `policy` field of a request. */
export function IsReleasePolicy(): PropertyDecorator {
  return applyDecorators(
    ApiPropertyOptional({ type: ReleasePolicyDto }),
    IsAbsentOr(),
    IsObject(),
    ValidateNested(),
    Type(() => ReleasePolicyDto),
  );
}
