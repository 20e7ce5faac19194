import { type INestMicroservice } from '@nestjs/common';
import { NestApplication } from '@nestjs/core';

/** Of Nest's contexts, only an HTTP application and a microservice can listen. */
function isMicroservice(context: object): context is INestMicroservice {
  return 'listen' in context && !(context instanceof NestApplication);
}

/** The microservices that a hybrid application has connected, or the microservice itself. */
export function microservicesOf(context: object): readonly INestMicroservice[] {
  if (context instanceof NestApplication) return context.getMicroservices();
  return isMicroservice(context) ? [context] : [];
}
