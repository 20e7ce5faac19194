import { type CreateAdministrator, type EnableAuthentication } from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { IsInt, IsNotEmpty, IsOptional, IsString, MaxLength, Min } from 'class-validator';

const textMax = 1_024;

export class CreateAdministratorDto implements CreateAdministrator {
  @ApiProperty({ description: 'At most 72 bytes in UTF-8.' })
  @IsString()
  @IsNotEmpty()
  @MaxLength(textMax)
  readonly password!: string;

  @ApiPropertyOptional({ description: 'The secret of the one-time link, if the member requires it.' })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly link?: string;
}

export class EnableAuthenticationDto implements EnableAuthentication {
  @ApiPropertyOptional({
    default: 0,
    description: 'The number of clients without valid credentials that may lose access.',
  })
  @IsOptional()
  @IsInt()
  @Min(0)
  readonly mayShutOut?: number;
}
