import { Module } from '@nestjs/common';
import { CatalogueModule } from '../catalogue/catalogue.module.js';
import { InstanceModule } from '../instance/instance.module.js';
import { Publisher } from '../publishing/publisher.js';
import { type CenterOptions, centerOptionsToken } from '../runtime/center-options.js';
import { CenterClock, StoreClient } from '../runtime/runtime.js';
import { ExtendsGrants } from '../sharing/extends-grants.js';
import { SharingModule } from '../sharing/sharing.module.js';
import { ReleaseController } from './release.controller.js';
import { ReleaseService } from './release.service.js';
import { RollbackService } from './rollback.service.js';

@Module({
  imports: [CatalogueModule, InstanceModule, SharingModule],
  controllers: [ReleaseController],
  providers: [
    ReleaseService,
    RollbackService,
    {
      provide: Publisher,
      inject: [StoreClient, CenterClock, ExtendsGrants, centerOptionsToken],
      useFactory: (
        client: StoreClient,
        clock: CenterClock,
        grants: ExtendsGrants,
        { history }: CenterOptions,
      ): Publisher =>
        new Publisher(client, {
          wall: () => clock.wall(),
          history,
          prepare: (documents) => grants.letReadExtended(documents),
        }),
    },
  ],
})
export class ReleaseModule {}
