import { type FleetEvent } from '@conclave/center-api';
import { type Report } from '../instance/taken-releases.js';
import { digestOf, type Series, trackedMax } from './journal-state.js';

const namesMax = 5;
/** Changes of one kind are one event while they are this close. It exceeds the delay of a throttled write. */
const mergeMs = 60_000;
/** A series begins this many events in a window. Further changes extend its last event. */
const eventsPerWindow = 4;
export const windowMs = 15 * 60_000;
/** The length of a reason and of a build's name. */
export const textMax = 300;

export interface Change extends Pick<FleetEvent, 'kind' | 'reason' | 'build' | 'previousBuild'> {
  readonly reports: readonly Report[];
}

export function isFull({ times }: Series, now: number): boolean {
  return times.length === eventsPerWindow && now - times[0]! < windowMs;
}

export function continues({ last }: Series, { kind, build }: Change, now: number): boolean {
  return (
    last.kind === kind && last.build === build && now - last.lastAt < mergeMs && now - last.at < windowMs
  );
}

/** Merges a change into the last event, or begins a new one. */
export function withChange(series: Series | undefined, change: Change, now: number): Series {
  return series !== undefined && (continues(series, change, now) || isFull(series, now))
    ? extendEvent(series, change, now)
    : beginEvent(series, change, now);
}

export function beginEvent(series: Series | undefined, change: Change, now: number): Series {
  // The events of a series keep their order, also when the clocks of centers differ.
  const at = Math.max(now, (series?.last.lastAt ?? -1) + 1);
  const last = { kind: change.kind, at, lastAt: at, count: 0, instances: [] };
  const times = [...(series?.times ?? []), at].slice(-eventsPerWindow);
  return extendEvent({ last, counted: [], times }, change, at);
}

/** The event keeps its kind, its first reason and its previous build. It names the latest build. */
export function extendEvent(series: Series, { reports, ...details }: Change, now: number): Series {
  const names = reports.map(({ id }) => id.instance).sort();
  const counted = [...new Set([...series.counted, ...names.map(digestOf)])].slice(0, trackedMax);
  const last = {
    ...details,
    ...series.last,
    ...(details.build === undefined ? {} : { build: details.build }),
    lastAt: Math.max(now, series.last.lastAt),
    count: counted.length,
    instances: [...new Set([...series.last.instances, ...names])].slice(0, namesMax),
  };
  return { last, counted, times: series.times };
}
