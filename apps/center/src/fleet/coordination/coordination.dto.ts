import { type ForceRelease, type NameQuery, type QueueQuery } from '@conclave/center-api';
import { applyDecorators } from '@nestjs/common';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Transform } from 'class-transformer';
import { IsBoolean, IsOptional, IsString, MaxLength } from 'class-validator';
import { IsInt64 } from '../../platform/dto/int64.js';
import { limitMax, OptionalNumber, OptionalText, textMax } from '../../platform/dto/query-fields.js';

const keyMax = 4_096;
const idExample = '/conclave/scopes/prod/shop/locks/invoice%2F7';

function Text(example: string, lengthMax = textMax): PropertyDecorator {
  return applyDecorators(ApiProperty({ example }), MaxLength(lengthMax), IsString());
}

export class EnvQueryDto {
  @Text('prod')
  readonly env!: string;
}

export class NameQueryDto extends EnvQueryDto implements NameQuery {
  @OptionalText('Lists only the scope of this app.')
  readonly app?: string;

  @OptionalText('Words that must all occur in the name, app or key prefix.')
  readonly text?: string;

  @ApiPropertyOptional({ description: 'The `next` of the previous page.' })
  @IsOptional()
  @IsString()
  readonly after?: string;

  @OptionalNumber('The page size; default 50.', 1, limitMax)
  readonly limit?: number;
}

export class QueueQueryDto extends NameQueryDto implements QueueQuery {
  @ApiPropertyOptional({ description: 'Lists only names with waiters or further candidates.' })
  @IsOptional()
  @Transform(({ value }: { value: unknown }) => (value === 'true' ? true : value === 'false' ? false : value))
  @IsBoolean()
  readonly contended?: boolean;

  @OptionalText('Lists only what this instance holds or leads, as `app/instance`.')
  readonly holder?: string;
}

export class QueueIdDto {
  @Text(idExample, keyMax)
  readonly id!: string;
}

export class ForceReleaseDto extends QueueIdDto implements ForceRelease {
  @IsInt64("The holder's token.")
  readonly token!: string;

  @Text('The worker is stuck on a dead connection')
  readonly reason!: string;
}

export class KeyPrefixDto {
  @Text('shop/')
  readonly prefix!: string;
}
