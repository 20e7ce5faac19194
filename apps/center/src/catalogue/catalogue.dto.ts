import {
  type ChangeApp,
  type ChangeEnv,
  type ChangeNamespace,
  type CreateApp,
  type CreateEnv,
  type CreateNamespace,
} from '@conclave/center-api';
import { type DocumentFormat, documentFormats } from '@conclave/config-model';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { IsBoolean, IsIn, IsInt, IsOptional, IsString, MaxLength, Min } from 'class-validator';

const descriptionMax = 1_000;

class DescribedDto {
  @ApiPropertyOptional({ description: 'An empty string removes it.' })
  @IsOptional()
  @IsString()
  @MaxLength(descriptionMax)
  readonly description?: string;
}

class NamedDto extends DescribedDto {
  @ApiProperty({ example: 'shop' })
  @IsString()
  readonly name!: string;

  @ApiPropertyOptional({
    description: 'The name was imported from another config center and is kept unchanged.',
    default: false,
  })
  @IsOptional()
  @IsBoolean()
  readonly isImported?: boolean;
}

export class CreateEnvDto extends NamedDto implements CreateEnv {
  @ApiPropertyOptional({ description: 'The console marks production environments with a color and a label.' })
  @IsOptional()
  @IsBoolean()
  readonly isProduction?: boolean;
}

export class CreateAppDto extends NamedDto implements CreateApp {}

export class CreateNamespaceDto extends NamedDto implements CreateNamespace {
  @ApiPropertyOptional({ enum: documentFormats, default: 'yaml' })
  @IsOptional()
  @IsIn(documentFormats)
  readonly format?: DocumentFormat;

  @ApiPropertyOptional({ description: 'Whether other apps may extend it.', default: false })
  @IsOptional()
  @IsBoolean()
  readonly isPublic?: boolean;
}

export class ChangeEnvDto extends DescribedDto implements ChangeEnv {
  @ApiPropertyOptional({ description: 'Whether a rejection in preflight blocks every release.' })
  @IsOptional()
  @IsBoolean()
  readonly enforcePreflight?: boolean;

  @ApiPropertyOptional()
  @IsOptional()
  @IsBoolean()
  readonly isProduction?: boolean;

  @ApiPropertyOptional({ description: 'The place in the list of environments, from 1.' })
  @IsOptional()
  @IsInt()
  @Min(1)
  readonly position?: number;
}

export class ChangeAppDto extends DescribedDto implements ChangeApp {}

export class ChangeNamespaceDto extends DescribedDto implements ChangeNamespace {
  @ApiPropertyOptional({ description: 'Whether other apps may extend it.' })
  @IsOptional()
  @IsBoolean()
  readonly isPublic?: boolean;
}
