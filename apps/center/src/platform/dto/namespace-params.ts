import { type NamespaceName } from '@conclave/center-api';
import { ApiProperty } from '@nestjs/swagger';
import { IsString } from 'class-validator';

/** The parts of the path that identify a namespace. */
export class NamespaceParams implements NamespaceName {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;

  @ApiProperty({ example: 'shop' })
  @IsString()
  readonly app!: string;

  @ApiProperty({ example: 'billing' })
  @IsString()
  readonly namespace!: string;
}
