import { type DynamicModule, Module, type Type } from '@nestjs/common';
import { APP_FILTER, APP_PIPE } from '@nestjs/core';
import { ActivityModule } from '../activity/audit/activity.module.js';
import { ExplainModule } from '../activity/explain/explain.module.js';
import { HistoryModule } from '../activity/history/history.module.js';
import { SearchModule } from '../activity/search/search.module.js';
import { WebhookModule } from '../activity/webhook/webhook.module.js';
import { CatalogueModule } from '../catalogue/catalogue.module.js';
import { DraftModule } from '../editing/draft/draft.module.js';
import { LifecycleModule } from '../editing/lifecycle/lifecycle.module.js';
import { SecretModule } from '../editing/secret/secret.module.js';
import { ClusterModule } from '../fleet/cluster/cluster.module.js';
import { CoordinationModule } from '../fleet/coordination/coordination.module.js';
import { ScheduledJobModule } from '../fleet/scheduled-jobs/scheduled-job.module.js';
import { DeclaredModule } from '../fleet/declared/declared.module.js';
import { InstanceModule } from '../fleet/instance/instance.module.js';
import { LiveModule } from '../fleet/live/live.module.js';
import { TokenModule } from '../identity/token/token.module.js';
import { UsersModule } from '../identity/users/users.module.js';
import { SharingModule } from '../pipeline/sharing/sharing.module.js';
import { AccessModule } from '../platform/access/access.module.js';
import { type CenterOptions } from '../platform/runtime/center-options.js';
import { type CenterRuntime } from '../platform/runtime/runtime.js';
import { RuntimeModule } from '../platform/runtime/runtime.module.js';
import { ApprovalModule } from '../release/approval/approval.module.js';
import { DeliveryModule } from '../release/delivery/delivery.module.js';
import { ReleaseModule } from '../release/direct/release.module.js';
import { RestoreModule } from '../release/restore/restore.module.js';
import { StatusModule } from '../release/status/status.module.js';
import { TimelineModule } from '../release/timeline/timeline.module.js';
import { RolloutModule } from '../release/rollout/rollout.module.js';
import { TrialModule } from '../release/trial/trial.module.js';
import { VerdictModule } from '../release/verdict/verdict.module.js';
import { SignInModule } from '../sign-in/sign-in.module.js';
import { FailureFilter } from './failure.filter.js';
import { InfoModule } from './info.module.js';
import { RequestValidationPipe } from './request-validation.pipe.js';
import { RequestsModule } from './requests/requests.module.js';

const features: readonly Type[] = [
  AccessModule,
  ActivityModule,
  CatalogueModule,
  ClusterModule,
  CoordinationModule,
  ScheduledJobModule,
  DeclaredModule,
  DeliveryModule,
  DraftModule,
  ExplainModule,
  HistoryModule,
  InfoModule,
  InstanceModule,
  LifecycleModule,
  LiveModule,
  ReleaseModule,
  RequestsModule,
  RestoreModule,
  RolloutModule,
  ApprovalModule,
  SearchModule,
  SecretModule,
  SharingModule,
  SignInModule,
  StatusModule,
  TimelineModule,
  TokenModule,
  TrialModule,
  UsersModule,
  VerdictModule,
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
