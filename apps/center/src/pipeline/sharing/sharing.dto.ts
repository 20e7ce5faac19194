import { type DecideLink, type LinkDecision } from '@conclave/center-api';
import { ApiProperty } from '@nestjs/swagger';
import { IsIn, IsString } from 'class-validator';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';

const decisions: readonly LinkDecision[] = ['approved', 'rejected'];

export class LinksQuery {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;
}

export class LinkParams extends NamespaceParams {
  @ApiProperty({ description: 'The app that extends the namespace.', example: 'checkout' })
  @IsString()
  readonly dependent!: string;
}

export class DecideLinkDto implements DecideLink {
  @ApiProperty({ enum: decisions })
  @IsIn(decisions)
  readonly decision!: LinkDecision;
}
