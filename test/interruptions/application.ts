import { type CachedState, type CacheStore, type ConclaveClient } from '@conclave/client';
import { Chance } from '../compat/chance.js';
import { applicationLogin } from './access.js';
import { type Position } from './history.js';
import { type Step } from './scenario.js';
import { retried } from './sites/site.js';
import { catalog } from './subscribers/catalog.js';
import { whenLive } from './subscribers/documents.js';
import { type Context, show, type Subscriber } from './subscribers/subscriber.js';

export type SubscribeStep = Extract<Step, { readonly kind: 'subscribe' }>;

export type Surroundings = Pick<Context, 'sdk' | 'site' | 'history' | 'hasHad'>;

export interface Violation {
  readonly rule: string;
  /** The name of the Observable. */
  readonly subject: string;
  readonly detail: string;
}

interface Subscribed {
  readonly step: SubscribeStep;
  readonly subscriber: Subscriber;
}

function memoryCache(): CacheStore {
  const states = new Map<string, CachedState>();
  return {
    load: (id) => Promise.resolve(states.get(id.join('/'))),
    save: (id, state) => Promise.resolve(void states.set(id.join('/'), state)),
  };
}

/** A client under test, with its subscribers. */
export class Application {
  readonly subscribed: Subscribed[] = [];
  readonly warnings: string[] = [];
  /** The latest state of `connection$`. */
  connection = '';
  /** If true, the next call of the password function never settles. */
  hangsAtLogin = false;
  private readonly client: ConclaveClient;
  private readonly cache = memoryCache();
  private isClosed = false;

  constructor(
    private readonly surroundings: Surroundings,
    hasAuthentication: boolean,
  ) {
    this.client = surroundings.site.client('application', {
      auth: hasAuthentication ? { ...applicationLogin, password: () => this.password() } : 'none',
      config: { app: 'shop', env: 'dev', environment: {}, cache: this.cache, report: false },
      onWarning: ({ code }) => this.warnings.push(code),
    });
    this.client.connection$.subscribe(({ kind }) => (this.connection = kind));
  }

  subscribe(step: SubscribeStep, subscribedAt: Position): void {
    const { client, cache, surroundings } = this;
    const subscribe = step.name === 'config.whenLive()' ? whenLive : catalog[step.name];
    const subscriber = subscribe({
      ...surroundings,
      client,
      cache,
      subscribedAt,
      chance: new Chance(step.variant),
      id: `own${step.variant}`,
      retried: (attempt) => retried(surroundings.site, Infinity, () => (this.isClosed ? never() : attempt())),
    });
    this.subscribed.push({ step, subscriber });
  }

  /** Resolves with the error if no member responds to several requests. A denial is a response. */
  async requestFailure(): Promise<string | undefined> {
    const { site } = this.surroundings;
    const request = (): Promise<unknown> =>
      this.client.kv.get('elsewhere').catch((error: Error & { readonly reason?: string }) => {
        if (error.reason !== 'PermissionDenied') throw error;
      });
    return site.complete(retried(site, 4, request).then(() => undefined, String));
  }

  /** The violations at the last state of the history. */
  violations(): readonly Violation[] {
    return this.subscribed.flatMap(({ step, subscriber }) => {
      const { end } = subscriber.recording;
      const isPermitted =
        end === undefined || end === 'unsubscribed' || subscriber.mayEndWith?.(end) === true;
      const details = {
        'shows the store': subscriber.wrongEmission?.(),
        'catches up': end === undefined ? subscriber.lag() : undefined,
        'ends as documented': isPermitted ? undefined : `it ended with ${end}`,
      };
      const label = `own${step.variant} ${show(subscriber.options ?? {})}`;
      const found = Object.entries(details).find(([, detail]) => detail !== undefined);
      return found === undefined
        ? []
        : { rule: found[0], subject: step.name, detail: `${label}: ${found[1]}` };
    });
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.surroundings.site.complete(this.client.close());
  }

  private password(): Promise<string> {
    const hangs = this.hangsAtLogin;
    this.hangsAtLogin = false;
    return hangs ? never() : Promise.resolve(applicationLogin.password);
  }
}

function never(): Promise<never> {
  return new Promise(() => undefined);
}
