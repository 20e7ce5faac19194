import { applyDecorators } from '@nestjs/common';
import { ApiPropertyOptional } from '@nestjs/swagger';
import { Type } from 'class-transformer';
import { IsInt, IsOptional, IsString, Max, MaxLength, Min } from 'class-validator';

export const limitMax = 100;
export const textMax = 1_000;
/** The latest time that a JavaScript Date can hold. */
export const timeMax = 8_640_000_000_000_000;

export function OptionalText(description: string, max = textMax): PropertyDecorator {
  return applyDecorators(ApiPropertyOptional({ description }), IsOptional(), IsString(), MaxLength(max));
}

export function OptionalNumber(description: string, min: number, max: number): PropertyDecorator {
  const number = [Type(() => Number), IsInt(), Min(min), Max(max)];
  return applyDecorators(ApiPropertyOptional({ description, type: Number }), IsOptional(), ...number);
}
