import { ApiProperty } from '@nestjs/swagger';
import { IsString } from 'class-validator';

/** The parts of the path that identify an app in an environment. */
export class AppInEnvParams {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;

  @ApiProperty({ example: 'shop' })
  @IsString()
  readonly app!: string;
}
