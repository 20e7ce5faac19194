import { integration } from '#integration';
import { Injectable, Module } from '@nestjs/common';
import assert from 'node:assert/strict';
import { releasedMode } from '../protocol.js';
import { type Settings } from './integration.js';
import { type Work } from './work.js';

const { InjectSettings, Locked, OnChange } = integration;

@Injectable()
export class ReportsService {
  constructor(@InjectSettings('reports') private readonly settings: Settings) {}

  @Locked()
  async report(_name: string, work: Work): Promise<void> {
    assert.equal(this.settings.value.mode, releasedMode);
    await work.query();
  }

  /** Nest calls no hooks in a lazy module, so the SDK starts and stops this handler itself. */
  @OnChange('reports')
  onChange(): void {}
}

/** The lazy module. No other module reads its namespace. */
@Module({ imports: [integration.settingsModule('reports')], providers: [ReportsService] })
export class ReportsModule {}
