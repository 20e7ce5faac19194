import { type CloneStep } from '@conclave/center-api';
import { ApiPropertyOptional } from '@nestjs/swagger';
import { IsBoolean, IsOptional, IsString } from 'class-validator';
import { CreateEnvDto } from '../../catalogue/catalogue.dto.js';

export class CloneDto extends CreateEnvDto implements CloneStep {
  @ApiPropertyOptional({
    description: 'For a namespace: the app that gets the clone. Default: the same app.',
  })
  @IsOptional()
  @IsString()
  readonly app?: string;

  @ApiPropertyOptional({ description: 'For an environment: also copy its secrets. Default: false.' })
  @IsOptional()
  @IsBoolean()
  readonly secrets?: boolean;

  @ApiPropertyOptional({ description: 'The `next` of the previous response.' })
  @IsOptional()
  @IsString()
  readonly after?: string;
}
