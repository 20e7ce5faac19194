import { Module } from '@nestjs/common';
import { MemberModule } from '../member/member.module.js';
import { LiveRows } from './live-rows.js';
import { ParsedDocuments } from './parsed-documents.js';
import { PublicNamespaces } from './public-namespaces.js';
import { Readership } from './readership.js';
import { Tombstones } from './tombstones.js';

@Module({
  imports: [MemberModule],
  providers: [LiveRows, ParsedDocuments, PublicNamespaces, Readership, Tombstones],
  exports: [LiveRows, PublicNamespaces, Readership, Tombstones],
})
export class StoreModule {}
