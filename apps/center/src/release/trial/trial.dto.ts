import { type CreateTrial } from '@conclave/center-api';
import { ApiProperty } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import { IsArray, IsString, ValidateNested } from 'class-validator';
import { DraftToReleaseDto } from '../direct/release.dto.js';

export class CreateTrialDto implements CreateTrial {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;

  @ApiProperty({ description: 'The app of the instance.', example: 'shop' })
  @IsString()
  readonly app!: string;

  @ApiProperty({ example: 'shop-5d2a' })
  @IsString()
  readonly instance!: string;

  @ApiProperty({ type: [DraftToReleaseDto] })
  @IsArray()
  @ValidateNested({ each: true })
  @Type(() => DraftToReleaseDto)
  readonly documents!: readonly DraftToReleaseDto[];
}

/** The parts of the path that identify a trial. */
export class TrialParams {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;

  @ApiProperty({ description: 'Its id.' })
  @IsString()
  readonly trial!: string;
}
