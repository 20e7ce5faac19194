import {
  type CreateAdministrator,
  type CreateAppToken,
  type EnableAuthentication,
  type KeyRight,
} from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import {
  ArrayMaxSize,
  IsArray,
  IsBoolean,
  IsIn,
  IsInt,
  IsNotEmpty,
  IsOptional,
  IsString,
  MaxLength,
  Min,
  ValidateNested,
} from 'class-validator';

const textMax = 1_024;
/** More permissions than any app has use for. */
const rightsMax = 1_000;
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
}

export class CreateAdministratorDto implements CreateAdministrator {
  @ApiProperty({ description: 'At most 72 bytes in UTF-8.' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly password!: string;

  @ApiPropertyOptional({ description: 'The secret of the one-time link, if the member requires it.' })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly link?: string;
}

export class EnableAuthenticationDto implements EnableAuthentication {
  @ApiPropertyOptional({
    default: 0,
    description: 'The number of clients without valid credentials that may lose access.',
  })
  @IsOptional()
  @IsInt()
  @Min(0)
  readonly mayShutOut?: number;
}
