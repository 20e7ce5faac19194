import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { KeysModule } from '../keys/keys.module.js';
import { Changes } from './changes.js';

@Module({ imports: [DeclaredModule, KeysModule, StoreModule], providers: [Changes], exports: [Changes] })
export class ChangesModule {}
