import { ApiProperty } from '@nestjs/swagger';
import { IsString, MaxLength } from 'class-validator';

const textMax = 1_024;

export class LoginDto {
  @ApiProperty({ example: 'ann' })
  @IsString()
  @MaxLength(textMax)
  readonly name!: string;

  @ApiProperty()
  @IsString()
  @MaxLength(textMax)
  readonly password!: string;
}
