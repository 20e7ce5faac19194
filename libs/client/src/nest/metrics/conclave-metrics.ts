import { Inject, Injectable } from '@nestjs/common';
import { type PromRegistryLike } from '../../telemetry/prometheus-meter.js';
import { Connections } from '../module/connections.js';
import { promClient } from './metrics-options.js';
import { publishApplication } from './published-applications.js';

/** The part of a prom-client registry that is needed for a scrape. */
export interface ScrapedRegistry extends PromRegistryLike {
  readonly contentType: string;
  metrics(): Promise<string>;
}

/**
 * Exposes the Prometheus metrics of the application and its clients, when a connection has the `metrics` option. They
 * are in the prom-client registry that the option names, so a scrape of that registry already includes them. Use this
 * class if your application has no registry of its own.
 */
@Injectable()
export class ConclaveMetrics {
  constructor(@Inject(Connections) private readonly connections: Connections) {}

  /** @throws InvalidArgumentError without prom-client. */
  get registry(): ScrapedRegistry {
    const options = this.connections.all().map(({ options }) => options.metrics);
    const registry = options.find((one) => typeof one === 'object')?.registry ?? promClient().register;
    return registry as ScrapedRegistry;
  }

  /** The `Content-Type` of a response with {@link text}. */
  get contentType(): string {
    return this.registry.contentType;
  }

  /** Returns all metrics of the registry in the text format of Prometheus. */
  text(): Promise<string> {
    return this.registry.metrics();
  }

  /** Registers the metrics when the application starts. */
  publish(): void {
    const registries = new Set<PromRegistryLike>();
    for (const { options } of this.connections.all()) {
      if (options.metrics === undefined || options.metrics === false) continue;
      registries.add(
        (options.metrics === true ? undefined : options.metrics.registry) ?? promClient().register,
      );
    }
    for (const registry of registries) {
      const forget = publishApplication(this.connections, registry, promClient());
      this.connections.lifecycle.onStop(forget);
    }
  }
}
