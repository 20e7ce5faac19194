import {
  type ApprovalReview,
  type Approvals,
  type EmergencyRestore,
  type Protection,
} from '@conclave/center-api';
import { Body, Controller, Get, HttpCode, Param, Post, Put } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { EmergencyService } from '../restore/emergency.service.js';
import { ApprovalParams, DecideApprovalDto, ProtectedEnvParams, SetProtectionDto } from './approval.dto.js';
import { ApprovalService } from './approval.service.js';
import { ProtectionService } from './protection.service.js';

/** Protected environments and their approval requests. */
@ApiTags('approvals')
@Controller('api/v1/envs/:env')
export class ApprovalController {
  constructor(
    private readonly approvals: ApprovalService,
    private readonly protection: ProtectionService,
    private readonly emergencies: EmergencyService,
  ) {}

  @Put('protection')
  protect(
    @Author() principal: Principal,
    @Param() { env }: ProtectedEnvParams,
    @Body() { isProtected, allowsEmergency }: SetProtectionDto,
  ): Promise<Protection> {
    return this.protection.set(principal, env, isProtected, allowsEmergency);
  }

  @Post('emergencies/:id/review')
  @HttpCode(200)
  reviewEmergency(
    @Author() principal: Principal,
    @Param() name: ApprovalParams,
    @Body() { comment }: DecideApprovalDto,
  ): Promise<EmergencyRestore> {
    return this.emergencies.review(principal, name, comment ?? '');
  }

  @Get('approvals')
  list(@Caller() principal: Principal, @Param() { env }: ProtectedEnvParams): Promise<Approvals> {
    return this.approvals.list(principal, env);
  }

  @Get('approvals/:id')
  get(@Caller() principal: Principal, @Param() name: ApprovalParams): Promise<ApprovalReview> {
    return this.approvals.get(principal, name);
  }

  @Post('approvals/:id/approve')
  @HttpCode(200)
  approve(
    @Author() principal: Principal,
    @Param() name: ApprovalParams,
    @Body() { comment }: DecideApprovalDto,
  ): Promise<ApprovalReview> {
    return this.approvals.decide(principal, name, 'approved', comment ?? '');
  }

  @Post('approvals/:id/reject')
  @HttpCode(200)
  reject(
    @Author() principal: Principal,
    @Param() name: ApprovalParams,
    @Body() { comment }: DecideApprovalDto,
  ): Promise<ApprovalReview> {
    return this.approvals.decide(principal, name, 'rejected', comment ?? '');
  }

  @Post('approvals/:id/withdraw')
  @HttpCode(200)
  withdraw(
    @Author() principal: Principal,
    @Param() name: ApprovalParams,
    @Body() { comment }: DecideApprovalDto,
  ): Promise<ApprovalReview> {
    return this.approvals.decide(principal, name, 'withdrawn', comment ?? '');
  }
}
