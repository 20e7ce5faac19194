import { type CreateRollout, type PreviewRollout, type RolloutPlan } from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import {
  IsArray,
  IsBoolean,
  IsInt,
  IsObject,
  IsOptional,
  IsString,
  Matches,
  MaxLength,
  ValidateNested,
} from 'class-validator';
import {
  IsAbsentOr,
  IsPreflightOptions,
  PreflightOptionsDto,
} from '../../pipeline/preflight/preflight.dto.js';
import { commentMax, DraftsDto, ProposalDto } from '../direct/release.dto.js';

export class RolloutPlanDto implements RolloutPlan {
  @ApiProperty({ description: 'The size of the cohort at each step.', example: ['1', '10%', '100%'] })
  @IsArray()
  @IsString({ each: true })
  readonly steps!: readonly string[];

  @ApiPropertyOptional({ description: 'How long each step must be healthy; default 5 minutes.' })
  @IsOptional()
  @IsInt()
  readonly bakeMs?: number;

  @ApiPropertyOptional({ description: 'How long a step may wait for instances; default 5 minutes.' })
  @IsOptional()
  @IsInt()
  readonly deadlineMs?: number;

  @ApiPropertyOptional({ description: 'The allowed values of each label.', example: { zone: ['a'] } })
  @IsOptional()
  @IsObject()
  readonly labels?: Readonly<Record<string, readonly string[]>>;

  @ApiPropertyOptional({ description: 'Wait for promotion after the last step.' })
  @IsOptional()
  @IsBoolean()
  readonly manual?: boolean;
}

export class CreateRolloutDto extends ProposalDto implements CreateRollout {
  @ApiProperty({ type: RolloutPlanDto })
  @IsObject()
  @ValidateNested()
  @Type(() => RolloutPlanDto)
  readonly plan!: RolloutPlanDto;

  @ApiPropertyOptional({
    description: 'The reason why the change may fail requests, which then only cause warnings.',
  })
  @IsAbsentOr()
  @IsString()
  @Matches(/\S/, { message: 'expectErrors needs a reason' })
  @MaxLength(commentMax)
  readonly expectErrors?: string;
}

export class PreviewRolloutDto extends DraftsDto implements PreviewRollout {
  @IsPreflightOptions()
  readonly preflight?: PreflightOptionsDto;

  @ApiProperty({ type: RolloutPlanDto })
  @IsObject()
  @ValidateNested()
  @Type(() => RolloutPlanDto)
  readonly plan!: RolloutPlanDto;
}

export class RolloutQuery {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;
}

/** The parts of the path that identify a rollout. */
export class RolloutParams extends RolloutQuery {
  @ApiProperty({ description: 'The id of the rollout.' })
  @Matches(/^[0-9a-z]{1,40}$/, {
    message: 'id must be a rollout id, which has only digits and lowercase letters',
  })
  readonly id!: string;
}
