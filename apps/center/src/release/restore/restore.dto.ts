import { type AppPath, type CreateRestore } from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import {
  ArrayMaxSize,
  IsArray,
  IsBoolean,
  IsInt,
  IsOptional,
  IsString,
  Matches,
  Max,
  Min,
  ValidateNested,
} from 'class-validator';
import { IsPreflightOptions, PreflightOptionsDto } from '../../pipeline/preflight/preflight.dto.js';
import { AppInEnvParams } from '../../platform/dto/app-in-env-params.js';
import { OptionalText, timeMax } from '../../platform/dto/query-fields.js';
import { IsReleasePolicy, ReleasePolicyDto } from '../direct/policy.dto.js';
import { commentMax } from '../direct/release.dto.js';

const secretsMax = 1_000;

export class AppPathDto implements AppPath {
  @ApiProperty({ example: 'billing' })
  @IsString()
  readonly namespace!: string;

  @ApiProperty({ example: 'db.password' })
  @IsString()
  readonly path!: string;
}

export class CreateRestoreDto extends AppInEnvParams implements CreateRestore {
  @ApiProperty({ description: 'The time to return to, in milliseconds since the Unix epoch.' })
  @IsInt()
  @Min(0)
  @Max(timeMax)
  readonly at!: number;

  @ApiPropertyOptional({ description: 'The changed secrets to restore too.', type: [AppPathDto] })
  @IsOptional()
  @IsArray()
  @ArrayMaxSize(secretsMax)
  @ValidateNested({ each: true })
  @Type(() => AppPathDto)
  readonly secrets?: readonly AppPathDto[];

  @OptionalText("The preview's state.")
  readonly seen?: string;

  @OptionalText('The reason for restoring without approval.', commentMax)
  @Matches(/\S/, { message: 'an emergency restore needs a reason' })
  readonly emergency?: string;

  @IsReleasePolicy()
  readonly policy?: ReleasePolicyDto;

  @IsPreflightOptions()
  readonly preflight?: PreflightOptionsDto;

  @OptionalText('For the history, and for the approver.', commentMax)
  readonly comment?: string;

  @ApiPropertyOptional({ description: 'Report the outcome without changing anything.' })
  @IsOptional()
  @IsBoolean()
  readonly dryRun?: boolean;
}
