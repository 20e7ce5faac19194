import {
  type CreateWebhook,
  type WebhookEvent,
  webhookEvents,
  type WebhookKind,
  webhookKinds,
} from '@conclave/center-api';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { ArrayMaxSize, IsArray, IsIn, IsOptional, IsString, MaxLength } from 'class-validator';

const nameMax = 255;
const urlMax = 2_048;
const credentialMax = 8_192;
const filterMax = 200;

export class CreateWebhookDto implements CreateWebhook {
  @ApiProperty({ example: 'deploys' })
  @IsString()
  @MaxLength(nameMax)
  readonly name!: string;

  @ApiProperty({ example: 'https://ci.example.com/hooks/conclave' })
  @IsString()
  @MaxLength(urlMax)
  readonly url!: string;

  @ApiPropertyOptional({
    enum: webhookKinds,
    description: 'Default: the chat service of the URL, or generic.',
  })
  @IsOptional()
  @IsIn(webhookKinds)
  readonly kind?: WebhookKind;

  @ApiPropertyOptional({ description: 'The secret of a DingTalk or Feishu bot that requires signatures.' })
  @IsOptional()
  @IsString()
  @MaxLength(credentialMax)
  readonly signingSecret?: string;

  @ApiPropertyOptional({ description: 'The value of the Authorization header.' })
  @IsOptional()
  @IsString()
  @MaxLength(credentialMax)
  readonly authorization?: string;

  @ApiPropertyOptional({ type: [String], description: 'Default: all environments.' })
  @IsOptional()
  @IsArray()
  @ArrayMaxSize(filterMax)
  @IsString({ each: true })
  readonly envs?: readonly string[];

  @ApiPropertyOptional({ type: [String], description: 'Default: all apps.' })
  @IsOptional()
  @IsArray()
  @ArrayMaxSize(filterMax)
  @IsString({ each: true })
  readonly apps?: readonly string[];

  @ApiPropertyOptional({ enum: webhookEvents, isArray: true, description: 'Default: all events.' })
  @IsOptional()
  @IsArray()
  @IsIn(webhookEvents, { each: true })
  readonly events?: readonly WebhookEvent[];
}
