import { type DynamicModule, Module, type Type } from '@nestjs/common';
import { APP_FILTER, APP_PIPE } from '@nestjs/core';
import { AccessModule } from '../access/access.module.js';
import { ActivityModule } from '../activity/activity.module.js';
import { ApprovalModule } from '../approval/approval.module.js';
import { AuditModule } from '../audit/audit.module.js';
import { CatalogueModule } from '../catalogue/catalogue.module.js';
import { ClusterModule } from '../cluster/cluster.module.js';
import { CoordinationModule } from '../coordination/coordination.module.js';
import { DeclaredModule } from '../declared/declared.module.js';
import { DeliveryModule } from '../delivery/delivery.module.js';
import { DraftModule } from '../draft/draft.module.js';
import { HistoryModule } from '../history/history.module.js';
import { InfoModule } from '../info/info.module.js';
import { InstanceModule } from '../instance/instance.module.js';
import { LifecycleModule } from '../lifecycle/lifecycle.module.js';
import { LiveModule } from '../live/live.module.js';
import { ReleaseModule } from '../release/release.module.js';
import { RolloutModule } from '../rollout/rollout.module.js';
import { type CenterOptions } from '../runtime/center-options.js';
import { type CenterRuntime } from '../runtime/runtime.js';
import { RuntimeModule } from '../runtime/runtime.module.js';
import { SearchModule } from '../search/search.module.js';
import { SecretModule } from '../secret/secret.module.js';
import { SecuringModule } from '../securing/securing.module.js';
import { SharingModule } from '../sharing/sharing.module.js';
import { TokenModule } from '../token/token.module.js';
import { TrialModule } from '../trial/trial.module.js';
import { UsersModule } from '../users/users.module.js';
import { WebhookModule } from '../webhook/webhook.module.js';
import { FailureFilter } from './failure.filter.js';
import { RequestValidationPipe } from './request-validation.pipe.js';

const features: readonly Type[] = [
  AccessModule,
  ActivityModule,
  AuditModule,
  CatalogueModule,
  ClusterModule,
  CoordinationModule,
  DeclaredModule,
  DeliveryModule,
  DraftModule,
  HistoryModule,
  InfoModule,
  InstanceModule,
  LifecycleModule,
  LiveModule,
  ReleaseModule,
  RolloutModule,
  ApprovalModule,
  SearchModule,
  SecretModule,
  SecuringModule,
  SharingModule,
  TokenModule,
  TrialModule,
  UsersModule,
  WebhookModule,
];

/** The config center. Each feature is a module, and its imports show what it depends on. */
@Module({})
export class CenterModule {
  static forRoot(runtime: CenterRuntime, options: CenterOptions): DynamicModule {
    return {
      module: CenterModule,
      imports: [RuntimeModule.forRoot(runtime, options), ...features],
      providers: [
        { provide: APP_FILTER, useClass: FailureFilter },
        { provide: APP_PIPE, useClass: RequestValidationPipe },
      ],
    };
  }
}
