import { type PreflightOptions } from '@conclave/center-api';
import { applyDecorators } from '@nestjs/common';
import { ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import {
  IsArray,
  IsBoolean,
  IsObject,
  IsString,
  Matches,
  MaxLength,
  ValidateIf,
  ValidateNested,
} from 'class-validator';

/** `IsOptional` would let null pass, which must not count as a reason. */
export const IsAbsentOr = (): PropertyDecorator => ValidateIf((_, value) => value !== undefined);

export class PreflightOptionsDto implements PreflightOptions {
  @ApiPropertyOptional({
    description: 'Try resources outside production too, and let a rejection block an emergency restore.',
  })
  @IsAbsentOr()
  @IsBoolean()
  readonly block?: boolean;

  @ApiPropertyOptional({ description: 'Release despite all rejections, for this reason.' })
  @IsAbsentOr()
  @IsString()
  @Matches(/\S/, { message: 'override needs a reason' })
  @MaxLength(2_000)
  readonly override?: string;

  @ApiPropertyOptional({
    description: 'Other apps whose rejections you accept; `:hidden` means those that you cannot view.',
  })
  @IsAbsentOr()
  @IsArray()
  @IsString({ each: true })
  readonly acknowledge?: readonly string[];

  @ApiPropertyOptional({ description: 'In a dry run, let one instance per build connect with the values.' })
  @IsAbsentOr()
  @IsBoolean()
  readonly connect?: boolean;

  @ApiPropertyOptional({ description: 'In a dry run, repeat a check during which an instance went missing.' })
  @IsAbsentOr()
  @IsBoolean()
  readonly again?: boolean;
}

/** Declares the optional `preflight` field of a request. */
export function IsPreflightOptions(): PropertyDecorator {
  return applyDecorators(
    ApiPropertyOptional({ type: PreflightOptionsDto }),
    IsAbsentOr(),
    IsObject(),
    ValidateNested(),
    Type(() => PreflightOptionsDto),
  );
}
