import { type DynamicModule, Module } from '@nestjs/common';
import { Access } from '../access/access.js';
import { Center } from '../center.js';
import { ClusterController } from '../cluster/cluster.controller.js';
import { CatalogueController } from './catalogue.controller.js';
import { NamespaceController } from './namespace.controller.js';
import { ReleaseController } from './release.controller.js';
import { SearchController } from './search.controller.js';
import { SecuringController } from './securing.controller.js';
import { SessionController } from './session.controller.js';
import { TrialController } from './trial.controller.js';

/** The HTTP API of the config center. */
@Module({})
export class CenterHttpModule {
  static forRunning(center: Center, access: Access): DynamicModule {
    return {
      module: CenterHttpModule,
      controllers: [
        CatalogueController,
        ClusterController,
        NamespaceController,
        ReleaseController,
        SearchController,
        SecuringController,
        SessionController,
        TrialController,
      ],
      providers: [
        { provide: Center, useValue: center },
        { provide: Access, useValue: access },
      ],
    };
  }
}
