import { type CronTimes } from '../../services/jobs/due-time.js';
import { type CronJobLike } from './scheduled-jobs.js';

const controls = new WeakMap<CronJobLike, ConfiguredTimer>();

/**
 * Controls the timer of a job whose schedule comes from configuration. The application and the schedule can each stop
 * the timer, and neither overrides the other.
 */
export class ConfiguredTimer {
  private isStoppedBySchedule = false;
  /** Called when the application starts the timer after it had stopped it. */
  onResume: () => void = () => undefined;

  static of(timer: CronJobLike | undefined): ConfiguredTimer | undefined {
    return timer && controls.get(timer);
  }

  /** Call it before the timer is started. A disabled job begins as if the application had stopped it. */
  static control(timer: CronJobLike, isDisabled: boolean): void {
    controls.set(timer, new ConfiguredTimer(timer, isDisabled));
  }

  private constructor(
    private readonly timer: CronJobLike,
    public isStoppedByApplication: boolean,
  ) {
    const [start, stop] = [timer.start.bind(timer), timer.stop.bind(timer)];
    timer.stop = () => {
      this.isStoppedByApplication = true;
      return stop();
    };
    timer.start = () => {
      const wasStopped = this.isStoppedByApplication;
      this.isStoppedByApplication = false;
      if (!this.isStoppedBySchedule) start();
      if (wasStopped) this.onResume();
    };
  }

  /** @param times undefined for a schedule without a further time. */
  follow(times: CronTimes | undefined, isEnabled: boolean): void {
    const { timer, isStoppedByApplication } = this;
    // `setTime` also calls `stop`, and neither call is the application's.
    void timer.stop();
    if (times !== undefined) timer.setTime(times);
    this.isStoppedByApplication = isStoppedByApplication;
    this.isStoppedBySchedule = times === undefined || !isEnabled;
    if (!isStoppedByApplication) timer.start();
  }
}
