import { type CenterClient } from '@conclave/center-api';
import { type Page } from 'playwright-core';

/** A console without authentication, whose store has the namespace `shop/billing` and the environment `prod`. */
export interface AnonymousConsole {
  readonly page: () => Page;
  readonly center: () => CenterClient;
  /** @param path below `/console` */
  readonly open: (path: string) => Promise<unknown>;
}
