import { Module } from '@nestjs/common';
import { CenterClock, Member, StoreClient } from '../../platform/runtime/runtime.js';
import { type ClusterSource } from './cluster-source.js';
import { ClusterController } from './cluster.controller.js';
import { ClusterService, clusterSourceToken } from './cluster.service.js';
import { EndpointSource } from './endpoint-source.js';
import { MemberSource } from './member-source.js';

@Module({
  controllers: [ClusterController],
  providers: [
    ClusterService,
    {
      provide: clusterSourceToken,
      inject: [Member, StoreClient, CenterClock],
      useFactory: (member: Member, client: StoreClient, clock: CenterClock): ClusterSource =>
        member.isPresent && member.remote === undefined
          ? new MemberSource(member)
          : new EndpointSource(client.cluster, () => clock.wall()),
    },
  ],
  exports: [ClusterService],
})
export class ClusterModule {}
