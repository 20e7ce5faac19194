import { type ReleasePolicy } from '@conclave/center-api';
import { applyDecorators } from '@nestjs/common';
import { ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import { IsBoolean, IsInt, IsNumber, IsObject, Max, Min, ValidateNested } from 'class-validator';
import { IsAbsentOr } from '../../pipeline/preflight/preflight.dto.js';

export class ReleasePolicyDto implements ReleasePolicy {
  @ApiPropertyOptional({
    description: 'The percentage of instances that must apply the release. Default 100.',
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
    description: "Roll back if the release fails or times out. Default: the environment's setting.",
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
