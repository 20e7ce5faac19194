import { outputFormats } from '@conclave/config-model';
import { applyDecorators } from '@nestjs/common';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { Transform } from 'class-transformer';
import { ArrayMaxSize, IsDefined, IsIn, IsOptional, IsString, MaxLength } from 'class-validator';
import { OptionalNumber, OptionalText, textMax } from '../../platform/dto/query-fields.js';

const formats = [...outputFormats, 'text'] as const;
export type ResponseFormat = (typeof formats)[number];

/** Below the 60 s after which nginx and most load balancers close a silent connection. */
const waitSecondsMax = 55;

/** A query parameter that can be given several times. */
function Repeated(max: number): PropertyDecorator {
  return applyDecorators(
    Transform(({ value }: { value: unknown }) => (typeof value === 'string' ? [value] : value)),
    ArrayMaxSize(max),
    IsString({ each: true }),
    MaxLength(textMax, { each: true }),
  );
}

export class ConfigQuery {
  @ApiProperty({
    type: [String],
    description: 'A namespace of the app, or `app/namespace`. Of several, the first takes precedence.',
  })
  @IsDefined({ message: 'name at least one namespace, as in ?namespace=billing' })
  @Repeated(32)
  readonly namespace!: readonly string[];

  @ApiPropertyOptional({
    enum: formats,
    description: 'Default: `text` for a text namespace, otherwise `json`.',
  })
  @IsOptional()
  @IsIn(formats)
  readonly format?: ResponseFormat;

  @OptionalText('For `dotenv`: the prefix of every variable.')
  readonly prefix?: string;

  @ApiPropertyOptional({ type: [String], description: 'For `dotenv`: return only these variables.' })
  @IsOptional()
  @Repeated(500)
  readonly variable?: readonly string[];

  @OptionalNumber('Seconds to wait while the response matches `If-None-Match`.', 0, waitSecondsMax)
  readonly wait?: number;

  @OptionalText('The instance ID for gray rules. Without it, no gray rule applies.')
  readonly instance?: string;

  @ApiPropertyOptional({ type: [String], description: 'A label of the instance, as `name=value`.' })
  @IsOptional()
  @Repeated(64)
  readonly label?: readonly string[];

  @OptionalText('The IP address of the instance.')
  readonly address?: string;
}
