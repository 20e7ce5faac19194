import { applyDecorators } from '@nestjs/common';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { IsOptional, Matches } from 'class-validator';

const decimal = /^(0|[1-9]\d{0,19})$/;
const message = '$property must be an integer in a string, such as "12"';

/**
 * Marks the fields in which null does not mean absent. A script gets null from a failed lookup, and that must not skip
 * the check of a revision or select another release.
 */
export const keepsNullKey = 'conclave:keeps-null';

/** Validates a 64-bit number, which JSON carries as decimal text. */
export function IsInt64(description: string): PropertyDecorator {
  return applyDecorators(
    ApiProperty({ description, type: String, example: '12' }),
    Matches(decimal, { message }),
  );
}

export function IsOptionalInt64(description: string): PropertyDecorator {
  return applyDecorators(
    Reflect.metadata(keepsNullKey, true),
    ApiPropertyOptional({ description, type: String, example: '12' }),
    IsOptional(),
    Matches(decimal, { message }),
  );
}
