import { Get } from '@nestjs/common';
import { installedPeer } from '../module/optional-peer.js';
import { metadataKeysOf } from './decorator-keys.js';

interface SchedulePackage {
  readonly Interval: (milliseconds: number) => MethodDecorator;
}

let routeKeys: readonly unknown[] | undefined;
let scheduleKeys: readonly unknown[] | undefined;

/** True for a method with `@Get`, `@Post` or another decorator of an HTTP route. */
export function isRoute(method: object): boolean {
  routeKeys ??= metadataKeysOf(Get());
  return routeKeys.every((key) => Reflect.hasMetadata(key, method));
}

/** True for a method with `@Cron`, `@Interval` or `@Timeout`, or with a decorator that applies one of them. */
export function isScheduled(method: object): boolean {
  scheduleKeys ??= findScheduleKeys();
  return scheduleKeys.some((key) => Reflect.hasMetadata(key, method));
}

/** The three decorators have some of their keys in common. */
function findScheduleKeys(): readonly unknown[] {
  const installed = installedPeer<SchedulePackage>('@nestjs/schedule');
  return installed === undefined ? [] : metadataKeysOf(installed.Interval(1));
}
