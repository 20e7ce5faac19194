import { requestIdHeader } from '@conclave/center-api';
import { ApiProperty } from '@nestjs/swagger';
import { Matches } from 'class-validator';

export const requestIdPattern = /^[\w-]{16,64}$/;

export class RequestParams {
  @ApiProperty({ description: `The value of the write's ${requestIdHeader} header.` })
  @Matches(requestIdPattern, { message: "id must have 16 to 64 letters, digits, '-' or '_'" })
  readonly id!: string;
}
