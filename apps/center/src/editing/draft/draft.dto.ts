import {
  type AutoEncrypt,
  type EditDraft,
  type Int64,
  type PreviewSecrets,
  type SaveDraft,
  type SecretChoices,
  type Transfer,
} from '@conclave/center-api';
import { type ConfigValue, type DocumentFormat, documentFormats } from '@conclave/config-model';
import { ApiProperty, ApiPropertyOptional } from '@nestjs/swagger';
import { IsArray, IsBoolean, IsIn, IsObject, IsOptional, IsString, ValidateIf } from 'class-validator';
import { IsInt64, IsOptionalInt64, keepsNullKey } from '../../platform/dto/int64.js';

const transfers: readonly Transfer[] = ['import', 'promotion'];
const autoEncryptLevels: readonly AutoEncrypt[] = ['declared', 'likely', 'all'];

class SecretChoicesDto implements SecretChoices {
  @ApiPropertyOptional({
    description: 'Paths whose values are encrypted before the draft is stored, even with cleartext.',
    example: ['db.password'],
  })
  @IsOptional()
  @IsArray()
  @IsString({ each: true })
  readonly encrypt?: readonly string[];

  @ApiPropertyOptional({
    description: 'Paths of new values that are stored unencrypted, although they look like secrets.',
  })
  @IsOptional()
  @IsArray()
  @IsString({ each: true })
  readonly cleartextPaths?: readonly string[];

  @ApiPropertyOptional({
    enum: autoEncryptLevels,
    description: 'The new values that are encrypted without being named. Default: declared.',
  })
  @IsOptional()
  @IsIn(autoEncryptLevels)
  readonly autoEncrypt?: AutoEncrypt;

  @ApiPropertyOptional({
    description: 'Store all plain values as they are, even those that replace secrets.',
  })
  @IsOptional()
  @IsBoolean()
  readonly cleartext?: boolean;
}

export class PreviewSecretsDto extends SecretChoicesDto implements PreviewSecrets {
  @ApiProperty({ description: 'The whole document.', example: 'retry:\n  max: 5\n' })
  @IsString()
  readonly content!: string;

  @ApiPropertyOptional({ enum: documentFormats })
  @IsOptional()
  @IsIn(documentFormats)
  readonly format?: DocumentFormat;

  @ApiPropertyOptional({
    description: 'Public namespaces that this one extends, as app/namespace; later ones take precedence.',
  })
  @IsOptional()
  @IsArray()
  @IsString({ each: true })
  readonly extends?: readonly string[];
}

export class SaveDraftDto extends PreviewSecretsDto implements SaveDraft {
  @IsInt64('The revision of the loaded draft, or "0" if there was none.')
  readonly seen!: Int64;

  @IsOptionalInt64('The release that was current when the draft was loaded.')
  readonly basedOn?: Int64;

  @IsOptionalInt64(
    'The release that is merged into the content. Conflicts remain unless their values change.',
  )
  readonly seenRelease?: Int64;

  @ApiPropertyOptional({
    enum: transfers,
    description: 'Keep the inherited secrets that this import leaves empty, or that this promotion replaces.',
  })
  @IsOptional()
  @IsIn(transfers)
  readonly keepSecrets?: Transfer;

  @ApiPropertyOptional({ description: "Encrypt the content's secrets from this environment for the draft." })
  @IsOptional()
  @IsString()
  readonly secretsFrom?: string;
}

export class EditDraftDto extends SecretChoicesDto implements EditDraft {
  @ApiPropertyOptional({ type: 'object', additionalProperties: true, example: { 'retry.max': 5 } })
  @IsOptional()
  @IsObject()
  readonly set?: Readonly<Record<string, ConfigValue>>;

  @ApiPropertyOptional({ example: ['retry.jitter'] })
  @IsOptional()
  @IsArray()
  @IsString({ each: true })
  readonly remove?: readonly string[];

  @Reflect.metadata(keepsNullKey, true)
  @ApiPropertyOptional({
    type: 'object',
    additionalProperties: true,
    description:
      'The stored values that you saw at the edited paths; leave out a path that had none. If one has changed, the edit fails with a conflict.',
    example: { 'retry.max': 3 },
  })
  @ValidateIf((_, value) => value !== undefined)
  @IsObject()
  readonly seenValues?: Readonly<Record<string, ConfigValue>>;

  @ApiPropertyOptional({ description: "Conflicting paths that keep the draft's value." })
  @IsOptional()
  @IsArray()
  @IsString({ each: true })
  readonly keepDraft?: readonly string[];

  @ApiPropertyOptional({ description: "Conflicting paths that get the current release's value." })
  @IsOptional()
  @IsArray()
  @IsString({ each: true })
  readonly takeRelease?: readonly string[];

  @IsOptionalInt64('The edit fails with a conflict unless this release is still current.')
  readonly seenRelease?: Int64;
}

export class EffectiveQuery {
  @ApiPropertyOptional({
    enum: ['current', 'draft'],
    description: 'The document to merge; default: current.',
  })
  @IsOptional()
  @IsIn(['current', 'draft'])
  readonly of?: 'current' | 'draft';
}

export class DiscardDraftDto {
  @IsInt64('The revision of the draft that was read.')
  readonly seen!: Int64;
}
