import { currentKey, type JobEntry, type JobRelease, parseRef } from '@conclave/config-model';
import { merge, type Observable } from 'rxjs';
import { type Revision } from '../base/entry.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type ConfigSettings } from './model/config-options.js';
import { type DocumentView } from './model/document-view.js';
import { type KnownSecrets } from './model/known-secrets.js';
import { errorKind } from './model/redaction.js';
import { documentsOf, inputsOf } from './receiving/effective-document.js';
import { type RolloutPresence } from './reporting/health-checks.js';
import { type LiveConfigRef } from './serving/config-ref.js';
import { type JobOutcomes } from './serving/job-outcomes.js';
import { type Outcomes } from './serving/outcomes.js';
import { sharedValue } from './serving/shared-value.js';

interface Parts {
  readonly settings: ConfigSettings | undefined;
  readonly secrets: KnownSecrets;
  readonly outcomes: Outcomes;
  readonly jobs: JobOutcomes;
  readonly namespaceOf: (ref: object) => string | undefined;
  readonly rollouts: () => RolloutPresence;
  readonly deliveries$: Observable<unknown>;
}

interface Origin {
  readonly revision: Revision;
  readonly isGray: boolean;
  readonly rows: ReadonlyMap<string, Revision> | undefined;
}

interface SharedValues<C> {
  readonly value: C | undefined;
  readonly withoutModuleValues: C | undefined;
}

/** The configuration as scheduled jobs see it. It implements `JobConfiguration` of `services/jobs`. */
export class ConfigForJobs {
  constructor(private readonly parts: Parts) {}

  add(job: string): () => void {
    return this.parts.jobs.add(job);
  }

  hasCanaries(): boolean {
    const { isActive, received } = this.parts.rollouts();
    return isActive && received === '';
  }

  instance(): string | undefined {
    return this.parts.settings?.traits.instanceId;
  }

  releases(): readonly JobRelease[] {
    return this.parts.jobs.releases();
  }

  errorKind(error: unknown): string {
    return errorKind(error, this.parts.secrets.all).slice(0, 100);
  }

  beginRun(job: string): (run: JobEntry, recent: readonly JobEntry[]) => void {
    return this.parts.jobs.beginRun(job);
  }

  observe(job: string, recent: readonly JobEntry[]): boolean {
    return this.parts.jobs.observe(job, recent);
  }

  /** @throws InvalidArgumentError for an object that is no ref. */
  follow<C>(
    given: { readonly value: C },
    rule: (value: C) => string | undefined,
  ): { readonly changes$: Observable<unknown>; origin(): Origin; shared(): SharedValues<C>; stop(): void } {
    if (!('addRule' in given))
      throw new InvalidArgumentError('config: must be the result of `await client.config.ref(…)`');
    const ref = given as unknown as LiveConfigRef<C & object>;
    return {
      // A promotion changes the origin of a canary's value, but not the value.
      changes$: merge(this.parts.deliveries$, ref.unheldChanges$),
      origin: () => this.originOf(ref),
      shared: sharedValuesOf(ref, (value) => rule(value) === undefined),
      stop: ref.addRule(rule),
    };
  }

  private originOf(ref: { readonly revision: Revision }): Origin {
    const { namespaceOf, outcomes, settings } = this.parts;
    const name = namespaceOf(ref);
    if (name === undefined || settings === undefined)
      return { revision: ref.revision, isGray: false, rows: undefined };
    const keyOf = (document: string): string => currentKey({ env: settings.env, ...parseRef(document) });
    const documents = documentsOf(inputsOf(outcomes.of(name).accepted));
    const rows = documents.map(({ name: each, release }) => [keyOf(each), release.modRevision] as const);
    return {
      revision: ref.revision,
      isGray: documents.some(({ release }) => release.gray !== undefined),
      rows: new Map([[keyOf(name), 0n], ...rows]),
    };
  }
}

/** Evaluates once per view, because every claim reads the result. */
function sharedValuesOf<C extends object>(
  ref: LiveConfigRef<C>,
  isValid: (value: C) => boolean,
): () => SharedValues<C> {
  const cache = new WeakMap<DocumentView, SharedValues<C>>();
  return () => {
    const { inputs } = ref;
    const values = cache.get(inputs.view) ?? {
      value: sharedValue(inputs, isValid, 'shared'),
      withoutModuleValues: sharedValue(inputs, isValid, 'local'),
    };
    cache.set(inputs.view, values);
    return values;
  };
}
