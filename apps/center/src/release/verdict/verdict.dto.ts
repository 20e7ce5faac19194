import { type EnvPolicy, type Int64 } from '@conclave/center-api';
import { ApiPropertyOptional } from '@nestjs/swagger';
import { IsBoolean } from 'class-validator';
import { IsAbsentOr } from '../../pipeline/preflight/preflight.dto.js';
import { IsOptionalInt64 } from '../../platform/dto/int64.js';

export class VerdictQuery {
  @IsOptionalInt64('Default: the current release, or the one whose automatic rollback that is.')
  readonly release?: Int64;
}

export class EnvPolicyDto implements Partial<EnvPolicy> {
  @ApiPropertyOptional({
    description: 'Roll back releases that fail or time out, unless they give a reason not to.',
  })
  @IsAbsentOr()
  @IsBoolean()
  readonly rollbackOnFailure?: boolean;

  @ApiPropertyOptional({
    description:
      'Pause a rollout whose canary has more 4xx or 503 responses, failed calls, overdue requests or much higher latency.',
  })
  @IsAbsentOr()
  @IsBoolean()
  readonly pauseOnWorseRequests?: boolean;
}
