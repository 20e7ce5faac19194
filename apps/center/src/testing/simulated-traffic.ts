import { RequestCounter } from '@conclave/client/internal';

/** Seeded random numbers. */
export class Draws {
  constructor(private state: number) {}

  /** In (0, 1). */
  next(): number {
    this.state = (this.state + 0x9e3779b9) | 0;
    let bits = Math.imul(this.state ^ (this.state >>> 16), 0x85ebca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
    return (((bits ^ (bits >>> 16)) >>> 0) + 0.5) / 2 ** 32;
  }

  between(low: number, high: number): number {
    return low + (high - low) * this.next();
  }

  /** A logistic distribution of the logarithm, whose tails are longer than a normal one's. */
  around(median: number, spread: number): number {
    const u = this.next();
    return median * (u / (1 - u)) ** (0.55 * spread);
  }
}

export interface SimulatedRoute {
  readonly method: string;
  readonly template: string;
  readonly weight: number;
  readonly serverErrors: number;
  readonly clientErrors: number;
  readonly clientStatus: number;
  readonly medianMs: number;
}

/** A time in which an instance is worse than usual. */
export interface Trouble {
  readonly from: number;
  readonly to: number;
  readonly failing: number;
  readonly status: number;
  readonly slowdown: number;
}

/** Fifty routes, of which a few have most requests and a few often fail. */
export function drawRoutes(draws: Draws): readonly SimulatedRoute[] {
  return Array.from({ length: 50 }, (_, at) => ({
    method: 'GET',
    template: `/route-${at}`,
    weight: 1 / (at + 1),
    serverErrors: draws.next() < 0.04 ? draws.between(0.05, 0.5) : Math.min(0.05, draws.around(0.002, 1.2)),
    clientErrors: Math.min(0.6, draws.around(0.02, 1.2)),
    clientStatus: at % 2 === 0 ? 404 : 401,
    medianMs: draws.around(25, 1),
  }));
}

/** One instance's requests, which arrive at random and are counted by the SDK's counter. */
export class SimulatedTraffic {
  readonly counter = new RequestCounter();
  readonly troubles: Trouble[] = [];
  private readonly cumulative: readonly number[];

  /** @param unevenness how much this instance's mix of routes differs from the app's. */
  constructor(
    private readonly draws: Draws,
    private readonly routes: readonly SimulatedRoute[],
    private readonly perSecond: number,
    private next: number,
    unevenness: number,
  ) {
    let sum = 0;
    this.cumulative = routes.map(({ weight }) => (sum += draws.around(weight, unevenness)));
  }

  serveUntil(now: number): void {
    const { draws, cumulative } = this;
    for (; this.next < now; this.next -= (1_000 * Math.log(draws.next())) / this.perSecond) {
      const drawn = draws.next() * cumulative.at(-1)!;
      this.serve(this.routes[cumulative.findIndex((sum) => drawn <= sum)]!, this.next);
    }
  }

  private serve(route: SimulatedRoute, at: number): void {
    const { draws } = this;
    const luck = draws.next();
    let status = luck < route.serverErrors ? 500 : luck > 1 - route.clientErrors ? route.clientStatus : 200;
    let ms = draws.around(route.medianMs, 0.7);
    for (const trouble of this.troubles) {
      if (at < trouble.from || at >= trouble.to) continue;
      if (draws.next() < trouble.failing) ({ status } = trouble);
      ms *= trouble.slowdown;
    }
    this.counter.responded(route, status, at - ms, at);
  }
}
