import { type ClusterMetrics, type ClusterStatus } from '@conclave/center-api';
import { Controller, Get, Inject } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Center } from '../center.js';
import { anywhere, Needs } from '../http/needs.js';

/** Cluster health affects every team and reveals no keys or values, so any viewer can read it. */
@ApiTags('cluster')
@Controller('api/v1/cluster')
export class ClusterController {
  constructor(@Inject(Center) private readonly center: Center) {}

  @Get()
  @Needs('viewer', anywhere)
  status(): Promise<ClusterStatus> {
    return this.center.cluster.status();
  }

  @Get('metrics')
  @Needs('viewer', anywhere)
  metrics(): Promise<ClusterMetrics> {
    return this.center.cluster.metrics();
  }
}
