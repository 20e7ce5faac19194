import {
  type AccountLink,
  type CiProvider,
  ciProviders,
  type ConfigureProvider,
  type CreatePipelineRule,
} from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import {
  ArrayMaxSize,
  IsArray,
  IsBoolean,
  IsIn,
  IsInt,
  IsNotEmpty,
  IsOptional,
  IsString,
  Matches,
  Max,
  MaxLength,
  Min,
} from 'class-validator';

const textMax = 1_024;

export class ConfigureProviderDto implements ConfigureProvider {
  @ApiProperty({ example: 'https://login.example.com' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly issuer!: string;

  @ApiProperty()
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly clientId!: string;

  @ApiPropertyOptional({
    description: 'Empty for a public client. Default: the stored secret of the same client.',
  })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly clientSecret?: string;

  @ApiProperty({ description: 'Whom a user without roles should ask.' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly contact!: string;

  @ApiPropertyOptional({ description: 'The name on the sign-in button.' })
  @IsOptional()
  @IsString()
  @MaxLength(60)
  readonly label?: string;

  @ApiPropertyOptional({ default: 'groups' })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly groupsClaim?: string;

  @ApiPropertyOptional({ type: [String] })
  @IsOptional()
  @IsArray()
  @ArrayMaxSize(50)
  @Matches(/^[!-~]{1,200}$/, { each: true, message: 'each scope must be one word' })
  readonly scopes?: readonly string[];

  @ApiPropertyOptional({
    type: [String],
    description: 'The verified email domains that can sign in. Empty for all. Default: unchanged.',
  })
  @IsOptional()
  @IsArray()
  @ArrayMaxSize(100)
  @IsString({ each: true })
  @MaxLength(255, { each: true })
  readonly allowedDomains?: readonly string[];

  @ApiPropertyOptional({
    type: [String],
    description: 'The groups that can sign in. Empty for all. Default: unchanged.',
  })
  @IsOptional()
  @IsArray()
  @ArrayMaxSize(100)
  @IsString({ each: true })
  @MaxLength(255, { each: true })
  readonly allowedGroups?: readonly string[];
}

export class CreateRuleDto implements CreatePipelineRule {
  @ApiProperty({ example: 'shop' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly name!: string;

  @ApiProperty({ enum: ciProviders })
  @IsIn(ciProviders)
  readonly provider!: CiProvider;

  @ApiPropertyOptional({ description: 'Default: the issuer of github.com or gitlab.com.' })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly issuer?: string;

  @ApiProperty({ example: 'https://conclave.example.com' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly audience!: string;

  @ApiProperty({ description: 'The numeric ID of the repository or project.' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly project!: string;

  @ApiPropertyOptional({ example: 'refs/heads/main' })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly ref?: string;

  @ApiPropertyOptional({ example: 'production' })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly environment?: string;

  @ApiPropertyOptional({ example: '.github/workflows/release.yml' })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly workflow?: string;

  @ApiPropertyOptional({
    default: false,
    description: 'Without a ref: also accept pull_request_target and unprotected GitLab jobs.',
  })
  @IsOptional()
  @IsBoolean()
  readonly allowsUnprotected?: boolean;

  @ApiPropertyOptional({ example: 'pipeline:shop' })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly user?: string;

  @ApiPropertyOptional({ default: 60 })
  @IsOptional()
  @IsInt()
  @Min(1)
  @Max(360)
  readonly minutes?: number;
}

export class LinkDto implements AccountLink {
  @ApiProperty({ example: 'ci:github.com:1001' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly account!: string;

  @ApiProperty({ example: 'person:ann' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly person!: string;
}
