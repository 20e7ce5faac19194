import {
  type CreateRelease,
  type CreateRollback,
  type DraftToRelease,
  type Int64,
  type RollbackSecrets,
} from '@conclave/center-api';
import { applyDecorators } from '@nestjs/common';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import {
  IsArray,
  IsBoolean,
  IsIn,
  IsOptional,
  IsString,
  Matches,
  MaxLength,
  ValidateNested,
} from 'class-validator';
import { IsOptionalInt64 } from '../../platform/dto/int64.js';
import {
  IsAbsentOr,
  IsPreflightOptions,
  PreflightOptionsDto,
} from '../../pipeline/preflight/preflight.dto.js';
import { IsReleasePolicy, ReleasePolicyDto } from './policy.dto.js';

export const commentMax = 2_000;

export class DraftToReleaseDto implements DraftToRelease {
  @ApiProperty({ example: 'shop' })
  @IsString()
  readonly app!: string;

  @ApiProperty({ example: 'billing' })
  @IsString()
  readonly namespace!: string;

  @IsOptionalInt64('The revision of the draft that was read.')
  readonly seenDraft?: Int64;

  @IsOptionalInt64('The revision of the current release that was read.')
  readonly seenCurrent?: Int64;

  @ApiPropertyOptional({ description: 'Changed paths that stay in the draft.' })
  @IsOptional()
  @IsArray()
  @IsString({ each: true })
  readonly without?: readonly string[];
}

export class DraftsDto {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;

  @ApiProperty({ type: [DraftToReleaseDto] })
  @IsArray()
  @ValidateNested({ each: true })
  @Type(() => DraftToReleaseDto)
  readonly documents!: readonly DraftToReleaseDto[];
}

function IsMissingKeysReason(): PropertyDecorator {
  const description = 'The reason for releasing secrets whose key instances have not reported.';
  return applyDecorators(
    ApiPropertyOptional({ description }),
    IsOptional(),
    IsString(),
    MaxLength(commentMax),
  );
}

export class OverridesDto {
  @IsPreflightOptions()
  readonly preflight?: PreflightOptionsDto;

  @IsMissingKeysReason()
  readonly allowMissingKeys?: string;
}

/** The fields that releases and rollouts share. */
export class ProposalDto extends DraftsDto {
  @ApiPropertyOptional()
  @IsOptional()
  @IsString()
  @MaxLength(commentMax)
  readonly comment?: string;

  @IsPreflightOptions()
  readonly preflight?: PreflightOptionsDto;

  @IsMissingKeysReason()
  readonly allowMissingKeys?: string;

  @ApiPropertyOptional({ description: 'Release your changes together with those of other authors.' })
  @IsOptional()
  @IsBoolean()
  readonly includeOthers?: boolean;
}

export class CreateReleaseDto extends ProposalDto implements CreateRelease {
  @ApiPropertyOptional({ description: 'Report the outcome without changing anything.' })
  @IsOptional()
  @IsBoolean()
  readonly dryRun?: boolean;

  @ApiPropertyOptional({ description: 'Release only the namespaces that changed, possibly none.' })
  @IsOptional()
  @IsBoolean()
  readonly skipUnchanged?: boolean;

  @ApiPropertyOptional({
    description: 'Also release the changes that an aborted rollout has returned to the drafts.',
  })
  @IsOptional()
  @IsBoolean()
  readonly includeAborted?: boolean;

  @IsReleasePolicy()
  readonly policy?: ReleasePolicyDto;

  @ApiPropertyOptional({ description: "The reason for bypassing the environment's automatic rollback." })
  @IsAbsentOr()
  @IsString()
  @Matches(/\S/, { message: 'skipRollback needs a reason' })
  @MaxLength(commentMax)
  readonly skipRollback?: string;

  @ApiPropertyOptional({
    description: 'The reason why the release may fail work, which then only causes warnings.',
  })
  @IsAbsentOr()
  @IsString()
  @Matches(/\S/, { message: 'expectErrors needs a reason' })
  @MaxLength(commentMax)
  readonly expectErrors?: string;
}

export class CreateRollbackDto implements CreateRollback {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;

  @ApiProperty({ example: 'shop' })
  @IsString()
  readonly app!: string;

  @ApiProperty({ example: 'billing' })
  @IsString()
  readonly namespace!: string;

  @IsOptionalInt64('Restore the content of this release. Default: undo the current release, with its group.')
  readonly to?: Int64;

  @ApiPropertyOptional({
    enum: ['keep', 'restore'],
    description: 'With `to`: keep the current secrets, or restore those of that release.',
  })
  @IsOptional()
  @IsIn(['keep', 'restore'])
  readonly secrets?: RollbackSecrets;

  @IsOptionalInt64('The release that the caller saw as current.')
  readonly seenRelease?: Int64;

  @ApiPropertyOptional({ description: 'Skip the namespaces of the group that have no earlier release.' })
  @IsOptional()
  @IsBoolean()
  readonly skipFirstReleases?: boolean;

  @IsReleasePolicy()
  readonly policy?: ReleasePolicyDto;

  @IsPreflightOptions()
  readonly preflight?: PreflightOptionsDto;

  @ApiPropertyOptional()
  @IsOptional()
  @IsString()
  @MaxLength(commentMax)
  readonly comment?: string;

  @ApiPropertyOptional({ description: 'Report the outcome without changing anything.' })
  @IsOptional()
  @IsBoolean()
  readonly dryRun?: boolean;
}
