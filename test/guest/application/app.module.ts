import { integration } from '#integration';
import { Global, Module } from '@nestjs/common';
import { migrationFactory, Migrator, warmUpFactory } from './factories.js';
import { BillingModule } from './billing.module.js';
import { Hooks } from './hooks.js';
import { OrdersController } from './orders.controller.js';
import { optionalImports } from './optional-modules.js';
import { shape } from './setup.js';
import { Work, WorkModule } from './work.js';

const factories = shape.factoryCalls ? [migrationFactory('shop'), warmUpFactory] : [];

@Module({ imports: [WorkModule], providers: [Migrator, ...factories, Hooks.providerFor('database')] })
class DatabaseModule {}

if (shape.globalModule) Global()(DatabaseModule);

@Module({ imports: [WorkModule], providers: [Hooks.providerFor('payments')] })
class PaymentsModule {}

@Module({
  imports: [PaymentsModule, WorkModule],
  controllers: [OrdersController],
  providers: [Hooks.providerFor('orders')],
})
class OrdersModule {}

const own = [...optionalImports, DatabaseModule, OrdersModule, BillingModule, WorkModule];
const conclave = integration.rootImports();

@Module({ imports: shape.position === 'first' ? [...conclave, ...own] : [...own, ...conclave] })
export class AppModule extends Hooks {
  constructor(work: Work) {
    super('root', work);
  }
}
