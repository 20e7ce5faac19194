/** Up to this number of instances may report at once. So the reports of a small fleet appear immediately. */
const atOnceMax = 100;
/** The rate of reports that a store can handle besides its other work. */
const reportsPerMs = 5;

/** The time over which instances spread their reports of a release. */
export function reportSpreadMs(instances: number): number {
  return instances <= atOnceMax ? 0 : Math.ceil(instances / reportsPerMs);
}
