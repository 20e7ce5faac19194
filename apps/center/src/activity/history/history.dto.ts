import { type Int64 } from '@conclave/center-api';
import { ApiPropertyOptional } from '@nestjs/swagger';
import { IsOptional, IsString, MaxLength } from 'class-validator';
import { IsInt64, IsOptionalInt64 } from '../../platform/dto/int64.js';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';
import { PageQuery } from '../../platform/dto/page-query.js';
import { OptionalNumber, timeMax } from '../../platform/dto/query-fields.js';

export class ReleaseParams extends NamespaceParams {
  @IsInt64('Its number.')
  readonly release!: Int64;
}

export class ReleasesQuery extends PageQuery {
  @IsOptionalInt64('Only releases with smaller numbers.')
  readonly before?: Int64;

  @ApiPropertyOptional({ description: 'Only releases that changed a path with this text in it.' })
  @IsOptional()
  @IsString()
  @MaxLength(1_000)
  readonly changed?: string;
}

export class AgainstQuery {
  @IsOptionalInt64('The release that it is compared with; default: the one before.')
  readonly against?: Int64;
}

export class PastQuery {
  @OptionalNumber('A time, in milliseconds since the Unix epoch.', 0, timeMax)
  readonly at?: number;

  @IsOptionalInt64('A release number, instead of a time.')
  readonly release?: Int64;
}
