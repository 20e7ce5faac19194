import { type ClusterMetrics, type ClusterStatus } from '@conclave/center-api';
import { Controller, Get } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { ClusterService } from './cluster.service.js';

/** Cluster health affects every team and reveals no keys or values, so any viewer can read it. */
@ApiTags('cluster')
@Controller('api/v1/cluster')
export class ClusterController {
  constructor(private readonly service: ClusterService) {}

  @Get()
  status(@Caller() principal: Principal): Promise<ClusterStatus> {
    return this.service.status(principal);
  }

  @Get('metrics')
  metrics(@Caller() principal: Principal): Promise<ClusterMetrics> {
    return this.service.metrics(principal);
  }
}
