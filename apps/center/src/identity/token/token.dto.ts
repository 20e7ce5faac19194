import { type CreateAppToken, type KeyRight } from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import {
  ArrayMaxSize,
  IsArray,
  IsBoolean,
  IsIn,
  IsNotEmpty,
  IsOptional,
  IsString,
  MaxLength,
  ValidateNested,
} from 'class-validator';

const textMax = 1_024;
/** More permissions than any app has use for. */
const rightsMax = 1_000;
const namespacesMax = 100;
const accesses = ['read', 'write', 'readwrite'] as const;

export class KeyRightDto implements KeyRight {
  @ApiProperty({ example: 'shop/', description: 'An empty string with isPrefix means all keys.' })
  @IsString()
  @MaxLength(textMax)
  readonly key!: string;

  @ApiProperty()
  @IsBoolean()
  readonly isPrefix!: boolean;

  @ApiProperty({ enum: accesses })
  @IsIn(accesses)
  readonly access!: KeyRight['access'];
}

export class CreateAppTokenDto implements CreateAppToken {
  @ApiProperty({ example: 'shop' })
  @IsString()
  @IsNotEmpty()
  readonly app!: string;

  @ApiProperty({ example: 'prod' })
  @IsString()
  @IsNotEmpty()
  readonly env!: string;

  @ApiProperty({ type: [KeyRightDto], description: 'Permissions in addition to those that every token has.' })
  @IsArray()
  @ArrayMaxSize(rightsMax)
  @ValidateNested({ each: true })
  @Type(() => KeyRightDto)
  readonly rights!: readonly KeyRightDto[];

  @ApiPropertyOptional({
    type: [String],
    example: ['platform/common'],
    description: "Other apps' namespaces that the token reads directly. Each must be shared with the app.",
  })
  @IsOptional()
  @IsArray()
  @ArrayMaxSize(namespacesMax)
  @IsString({ each: true })
  @MaxLength(textMax, { each: true })
  readonly namespaces?: readonly string[];

  @ApiPropertyOptional({ description: 'Accepts an environment or app that does not exist yet.' })
  @IsOptional()
  @IsBoolean()
  readonly allowUnknown?: boolean;
}
