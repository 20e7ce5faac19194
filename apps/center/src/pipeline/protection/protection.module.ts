import { Module } from '@nestjs/common';
import { APP_INTERCEPTOR } from '@nestjs/core';
import { AccessModule } from '../../platform/access/access.module.js';
import { ApprovalGate } from './approval-gate.js';
import { ProtectedWritesInterceptor } from './protected-writes.interceptor.js';
import { Protections } from './protections.js';

@Module({
  imports: [AccessModule],
  providers: [ApprovalGate, Protections, { provide: APP_INTERCEPTOR, useClass: ProtectedWritesInterceptor }],
  exports: [ApprovalGate, Protections],
})
export class ProtectionModule {}
