import { ApiProperty } from '@nestjs/swagger';
import { IsString, MaxLength } from 'class-validator';

export class ExplainInstanceQuery {
  @ApiProperty({ example: 'pod-1' })
  @IsString()
  @MaxLength(255)
  readonly instance!: string;
}

export class ExplainKeyQuery {
  @ApiProperty({ example: 'retry.max', description: 'The path of one value. A list is one value.' })
  @IsString()
  @MaxLength(1_000)
  readonly path!: string;
}
