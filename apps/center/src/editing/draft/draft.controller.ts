import {
  type DraftDocument,
  type EffectiveConfig,
  type NamespaceState,
  type SecretsPreview,
} from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Patch, Post, Put, Query } from '@nestjs/common';
import { ApiQuery, ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { Compressible } from '../../platform/dto/compressible.js';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';
import {
  DiscardDraftDto,
  EditDraftDto,
  EffectiveQuery,
  PreviewSecretsDto,
  SaveDraftDto,
} from './draft.dto.js';
import { DraftService } from './draft.service.js';

/** One namespace in one environment: its current release and its draft. */
@ApiTags('namespaces')
@Controller('api/v1/envs/:env/apps/:app/namespaces/:namespace')
export class DraftController {
  constructor(private readonly drafts: DraftService) {}

  @Get()
  @Compressible()
  @ApiQuery({
    name: 'seenCurrent',
    required: false,
    description:
      'The revision of the current document that you have. If it is still current, its content and authors are left out.',
  })
  read(
    @Caller() principal: Principal,
    @Param() name: NamespaceParams,
    @Query('seenCurrent') seenCurrent?: string,
  ): Promise<NamespaceState> {
    return this.drafts.read(principal, name, seenCurrent);
  }

  @Get('effective')
  @Compressible()
  effective(
    @Caller() principal: Principal,
    @Param() name: NamespaceParams,
    @Query() { of }: EffectiveQuery,
  ): Promise<EffectiveConfig> {
    return this.drafts.effective(principal, name, of === 'draft');
  }

  @Put('draft')
  @Compressible()
  saveDraft(
    @Author() principal: Principal,
    @Param() name: NamespaceParams,
    @Body() draft: SaveDraftDto,
  ): Promise<DraftDocument> {
    return this.drafts.save(principal, name, draft);
  }

  @Patch('draft')
  @Compressible()
  editDraft(
    @Author() principal: Principal,
    @Param() name: NamespaceParams,
    @Body() edit: EditDraftDto,
  ): Promise<DraftDocument> {
    return this.drafts.edit(principal, name, edit);
  }

  @Post('secrets/preview')
  @HttpCode(200)
  previewSecrets(
    @Caller() principal: Principal,
    @Param() name: NamespaceParams,
    @Body() preview: PreviewSecretsDto,
  ): Promise<SecretsPreview> {
    return this.drafts.previewSecrets(principal, name, preview);
  }

  @Delete('draft')
  @HttpCode(204)
  discardDraft(
    @Author() principal: Principal,
    @Param() name: NamespaceParams,
    @Body() { seen }: DiscardDraftDto,
  ): Promise<void> {
    return this.drafts.discard(principal, name, seen);
  }
}
