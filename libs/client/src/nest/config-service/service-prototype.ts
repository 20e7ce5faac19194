import { type ConfigServiceLike, type HooksOf, intercept } from './service-hooks.js';

/** Invariant: the methods of ConfigService are replaced exactly while an application holds them. */
export class ServicePrototype {
  private readonly holders = new WeakSet<object>();
  private holderCount = 0;
  private restore: (() => void) | undefined;

  constructor(
    private readonly prototype: ConfigServiceLike,
    private readonly hooksOf: HooksOf,
  ) {}

  hold(holder: object): void {
    if (this.holders.has(holder)) return;
    this.holders.add(holder);
    this.holderCount += 1;
    if (this.holderCount === 1) this.restore = intercept(this.prototype, this.hooksOf);
  }

  release(holder: object): void {
    if (!this.holders.delete(holder)) return;
    this.holderCount -= 1;
    if (this.holderCount === 0) this.restore?.();
  }
}
