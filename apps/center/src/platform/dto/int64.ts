import { applyDecorators } from '@nestjs/common';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { IsOptional, Matches } from 'class-validator';

const decimal = /^(0|[1-9]\d{0,19})$/;
const message = '$property must be an integer in a string, such as "12"';

/** Validates a 64-bit number, which JSON carries as decimal text. */
export function IsInt64(description: string): PropertyDecorator {
  return applyDecorators(
    ApiProperty({ description, type: String, example: '12' }),
    Matches(decimal, { message }),
  );
}

export function IsOptionalInt64(description: string): PropertyDecorator {
  return applyDecorators(
    ApiPropertyOptional({ description, type: String, example: '12' }),
    IsOptional(),
    Matches(decimal, { message }),
  );
}
