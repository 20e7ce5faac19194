import { type EnvPolicy, type Int64 } from '@conclave/center-api';
import { ApiProperty } from '@nestjs/swagger';
import { IsBoolean } from 'class-validator';
import { IsOptionalInt64 } from '../../platform/dto/int64.js';

export class VerdictQuery {
  @IsOptionalInt64('Default: the current release, or the one whose automatic rollback that is.')
  readonly release?: Int64;
}

export class EnvPolicyDto implements EnvPolicy {
  @ApiProperty({ description: 'Roll back releases that fail or time out, unless they give a reason not to.' })
  @IsBoolean()
  readonly rollbackOnFailure!: boolean;
}
