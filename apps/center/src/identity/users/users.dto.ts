import {
  type ChangePassword,
  type CreateGroup,
  type GrantRole,
  type ResetPassword,
} from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { ArrayMaxSize, IsArray, IsBoolean, IsOptional, IsString, MaxLength } from 'class-validator';

const textMax = 4_096;
const rolesMax = 200;

export class ResetPasswordDto implements ResetPassword {
  @ApiProperty({ description: 'The new password, at most 72 bytes in UTF-8.' })
  @IsString()
  @MaxLength(textMax)
  readonly password!: string;
}

export class ChangePasswordDto extends ResetPasswordDto implements ChangePassword {
  @ApiProperty()
  @IsString()
  @MaxLength(textMax)
  readonly oldPassword!: string;
}

export class CreateUserDto implements CreateGroup {
  @ApiPropertyOptional({
    description: 'At most 72 bytes in UTF-8. Required, except for a name such as `group:ops`.',
  })
  @IsOptional()
  @IsString()
  @MaxLength(textMax)
  readonly password?: string;

  @ApiProperty({ example: 'ann' })
  @IsString()
  @MaxLength(textMax)
  readonly name!: string;

  @ApiPropertyOptional({ type: [String], example: ['config:editor:prod/shop/*'] })
  @IsOptional()
  @IsArray()
  @ArrayMaxSize(rolesMax)
  @IsString({ each: true })
  @MaxLength(textMax, { each: true })
  readonly roles?: readonly string[];

  @ApiPropertyOptional({ description: 'Accepts an environment or app that does not exist yet.' })
  @IsOptional()
  @IsBoolean()
  readonly allowUnknown?: boolean;
}

export class RoleDto implements GrantRole {
  @ApiProperty({ example: 'config:editor:prod/shop/*' })
  @IsString()
  @MaxLength(textMax)
  readonly role!: string;
}

export class GrantRoleDto extends RoleDto {
  @ApiPropertyOptional({ description: 'Accepts an environment or app that does not exist yet.' })
  @IsOptional()
  @IsBoolean()
  readonly allowUnknown?: boolean;
}
