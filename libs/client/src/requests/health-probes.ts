import { requestLimits, type RequestOutcome, requestOutcomes } from '@conclave/config-model';
import { type IncomingHttpHeaders } from 'node:http';
import { type RequestCounter, type Route } from './request-counter.js';

const probeAgent = /^(?:kube-probe|ELB-HealthChecker|GoogleHC|Envoy\/HC|Consul Health)/;
const probePath = /^\/(?:health(?:z|check|\/live|\/ready)?|livez|readyz)(?:\?|$)/;
const scrapePath = /^\/metrics(?:\?|$)/;
/** Any client can claim to be a probe, so a path is reported only if it consists of these words. */
const reportablePath =
  /^(?:\/_?(?:api|v\d|health(?:z|check)?|live(?:z|ness)?|readyz?|readiness|startup|status|ping|up)?){1,4}$/;
/** A client that leaves sooner has not timed out. */
const shortestTimeoutMs = 500;

export interface Probe {
  readonly path: string;
  /** False for a request that a user may have sent. */
  readonly isFromPlatform: boolean;
  readonly startedAt: number;
}

/** Undefined for any other request. A probe is no evidence about the requests of users, so it is counted separately. */
export function probeOf(headers: IncomingHttpHeaders, url: string, now: number): Probe | undefined {
  const hasProbeAgent = probeAgent.test(headers['user-agent'] ?? '');
  if (!hasProbeAgent && !probePath.test(url)) return undefined;
  const isFromPlatform = hasProbeAgent && headers['x-forwarded-for'] === undefined;
  return { path: url.split('?', 1)[0]!, isFromPlatform, startedAt: now };
}

export function isScrape(headers: IncomingHttpHeaders, url = ''): boolean {
  return headers['user-agent']?.startsWith('Prometheus') === true || scrapePath.test(url);
}

/** Names health probes, and decides whether they have failed. */
export class HealthProbes {
  /** By path, from its first pass, because a probe can fail before the framework reveals its route. */
  private readonly names = new Map<string, string>();

  constructor(private readonly counter: RequestCounter) {}

  count(probe: Probe, route: Route | undefined, outcome: RequestOutcome, now: number): void {
    const hasFailed = outcome !== requestOutcomes.ok;
    if (!hasFailed) this.addName(probe.path, route);
    const name = this.names.get(probe.path);
    if (name !== undefined && !isCausedByUser(probe, outcome, now)) this.counter.probed(name, hasFailed, now);
  }

  /** Each path has its own name, so that the passes of one do not hide the failures of another. */
  private addName(path: string, route: Route | undefined): void {
    if (this.names.has(path) || this.names.size >= requestLimits.namesPerKind) return;
    const isReportable = route?.template === path || reportablePath.test(path);
    this.names.set(path, isReportable ? path : `#${this.names.size + 1}`);
  }
}

function isCausedByUser({ isFromPlatform, startedAt }: Probe, outcome: RequestOutcome, now: number): boolean {
  if (isFromPlatform) return false;
  if (outcome === requestOutcomes.overdue) return now - startedAt < shortestTimeoutMs;
  return outcome === requestOutcomes.notFound || outcome === requestOutcomes.clientError;
}
