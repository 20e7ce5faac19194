import {
  type DraftDocument,
  type EffectiveConfig,
  type NamespaceState,
  type SecretsPreview,
} from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Patch, Post, Put, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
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
  read(@Caller() principal: Principal, @Param() name: NamespaceParams): Promise<NamespaceState> {
    return this.drafts.read(principal, name);
  }

  @Get('effective')
  effective(
    @Caller() principal: Principal,
    @Param() name: NamespaceParams,
    @Query() { of }: EffectiveQuery,
  ): Promise<EffectiveConfig> {
    return this.drafts.effective(principal, name, of === 'draft');
  }

  @Put('draft')
  saveDraft(
    @Author() principal: Principal,
    @Param() name: NamespaceParams,
    @Body() draft: SaveDraftDto,
  ): Promise<DraftDocument> {
    return this.drafts.save(principal, name, draft);
  }

  @Patch('draft')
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
