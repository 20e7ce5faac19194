import { forwardRef, Module } from '@nestjs/common';
import { expect, it } from 'vitest';
import { configClass } from '../config/model/config-class.js';
import { ConclaveModule } from '../nest/index.js';
import { declaredClasses } from './declared-classes.js';

const [Billing, Mail, Exported] = ['Billing', 'Mail', 'Exported'].map((name) =>
  configClass({ name, namespace: 'main', validate: (value) => ({ value }) }),
);

@Module({ imports: [forwardRef(() => Root), ConclaveModule.forFeature([Billing])] })
class Feature {}

@Module({
  imports: [
    Feature,
    ConclaveModule.forRoot({ name: 'other', app: 'mail' }),
    Promise.resolve({
      module: class Late {},
      imports: [ConclaveModule.forFeature([Mail], { connection: 'other' })],
    }),
  ],
  providers: [{ provide: 'pool', useFactory: () => expect.unreachable() }],
})
class Root {}

it('finds classes through cycles and asynchronous modules, with the options of their connection', async () => {
  expect(await declaredClasses([Root, Exported, Mail, 7])).toEqual(
    new Map([
      ['other', { classes: new Set([Mail]), options: { name: 'other', app: 'mail' } }],
      ['default', { classes: new Set([Billing, Exported]) }],
    ]),
  );
});
