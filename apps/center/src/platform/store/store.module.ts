import { Module } from '@nestjs/common';
import { LiveRows } from './live-rows.js';
import { ParsedDocuments } from './parsed-documents.js';
import { PublicNamespaces } from './public-namespaces.js';
import { Tombstones } from './tombstones.js';

@Module({
  providers: [LiveRows, ParsedDocuments, PublicNamespaces, Tombstones],
  exports: [LiveRows, PublicNamespaces, Tombstones],
})
export class StoreModule {}
