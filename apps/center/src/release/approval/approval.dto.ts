import { type DecideApproval } from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { IsBoolean, IsOptional, IsString, Matches, MaxLength } from 'class-validator';

export class ProtectedEnvParams {
  @ApiProperty({ example: 'prod' })
  @IsString()
  readonly env!: string;
}

export class ApprovalParams extends ProtectedEnvParams {
  @ApiProperty({ description: 'The id of the request, or a unique prefix of at least 4 digits.' })
  @Matches(/^[0-9a-f]{4,32}$/, {
    message: 'id must be a request id, or at least its first 4 hexadecimal digits',
  })
  readonly id!: string;
}

export class SetProtectionDto {
  @ApiProperty({ description: "Require a second user's approval for changes." })
  @IsBoolean()
  readonly isProtected!: boolean;

  @ApiPropertyOptional({
    description: 'Let one releaser restore an earlier state without approval. Default: unchanged.',
  })
  @IsOptional()
  @IsBoolean()
  readonly allowsEmergency?: boolean;
}

export class DecideApprovalDto implements DecideApproval {
  @ApiPropertyOptional()
  @IsOptional()
  @IsString()
  @MaxLength(2_000)
  readonly comment?: string;
}
