import {
  type InstanceFilterName,
  instanceFilters,
  type InstancePageQuery,
  type ReadersQuery,
} from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { IsIn, IsOptional, IsString, MaxLength } from 'class-validator';
import { limitMax, OptionalNumber, OptionalText, textMax } from '../../platform/dto/query-fields.js';

const sorts = ['urgency', 'started'] as const;
/** Node.js accepts no longer request head. */
const namesLengthMax = 16_384;

class FleetQueryDto {
  @ApiProperty({ example: 'prod' })
  @MaxLength(textMax)
  @IsString()
  readonly env!: string;

  @OptionalText('Default: all apps that you can view.')
  readonly app?: string;
}

export class InstancePageQueryDto extends FleetQueryDto implements InstancePageQuery {
  @OptionalText(
    'Lists only the running instances that use one of these, as `app/namespace` separated by commas.',
    namesLengthMax,
  )
  readonly namespaces?: string;

  @ApiPropertyOptional({ enum: instanceFilters })
  @IsOptional()
  @IsIn(instanceFilters)
  readonly show?: InstanceFilterName;

  @OptionalText('Words that must all occur in the name, the address or the labels.')
  readonly search?: string;

  @ApiPropertyOptional({ enum: sorts, description: 'Default: `urgency`, which lists problems first.' })
  @IsOptional()
  @IsIn(sorts)
  readonly sort?: (typeof sorts)[number];

  @OptionalNumber('Default: the page with the selected instance, or the first.', 0, Number.MAX_SAFE_INTEGER)
  readonly offset?: number;

  @OptionalNumber('Default: 50. With 0, the response has only the numbers.', 0, limitMax)
  readonly limit?: number;

  @OptionalText('An instance to return on any page, as `app/instance`.', namesLengthMax)
  readonly selected?: string;
}

export class ReadersQueryDto extends FleetQueryDto implements ReadersQuery {
  @ApiProperty({ description: 'As `app/namespace`, separated by commas.', example: 'shop/main' })
  @MaxLength(namesLengthMax)
  @IsString()
  readonly namespaces!: string;
}
