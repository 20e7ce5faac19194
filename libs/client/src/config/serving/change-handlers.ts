import { outcomeReasonMax } from '@conclave/config-model';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { type Clock } from '../../base/runtime.js';
import { KnownSecrets } from '../model/known-secrets.js';
import { errorKind, redactReason } from '../model/redaction.js';
import {
  ChangeHandler,
  type ChangeOptions,
  type ConfigChangeHandler,
  type HandlerRecord,
} from './change-handler.js';
import { type ConfigRef } from './config-ref.js';
import { NamespaceOutcomes, type Receiver } from './namespace-outcomes.js';
import { Outcomes } from './outcomes.js';

export interface OnChangeOptions<C extends object = object> extends ChangeOptions<C> {
  /** Names the handler when it fails; default: the name of the function. */
  readonly name?: string;
}

export interface HandlerDependencies {
  readonly clock: Clock;
  readonly outcomes: Outcomes;
  readonly secrets: KnownSecrets;
  readonly warn: OnConfigWarning;
  /** Undefined for plain keys, which have no releases. */
  readonly namespaceOf: (ref: object) => string | undefined;
}

/** Creates change handlers whose results count for the outcomes of releases. */
export class ChangeHandlers {
  constructor(private readonly context: HandlerDependencies) {}

  /** The handler collects changes, but makes no call before its `start`. */
  create<C extends object>(
    ref: ConfigRef<C>,
    name: string,
    call: ConfigChangeHandler<C>,
    options: ChangeOptions<C>,
  ): ChangeHandler<C> {
    return new ChangeHandler(ref, options, {
      name,
      call,
      clock: this.context.clock,
      warn: this.context.warn,
      record: this.recordOf(ref, name),
    });
  }

  /** Starts a handler that warns of its errors. The result removes it, with its failure. */
  add<C extends object>(
    ref: ConfigRef<C>,
    handle: ConfigChangeHandler<C>,
    { name = handle.name || 'a change handler', ...options }: OnChangeOptions<C>,
  ): () => Promise<void> {
    const { clock, warn, secrets } = this.context;
    const record = this.recordOf(ref, name);
    const call: ConfigChangeHandler<C> = async (change) => {
      try {
        await handle(change);
      } catch (error) {
        const cause = redactReason(String(error), secrets.all);
        const message = `${name} failed to handle revision ${change.revision} (${cause}); correct the values, or roll back`;
        warn({ code: 'handler-failed', message });
        throw error;
      }
    };
    const handler = new ChangeHandler(ref, options, { name, call, clock, record, warn });
    handler.start();
    return () => {
      void handler.ended().then(() => record.settle([], 'succeeded'));
      return handler.stop();
    };
  }

  recordOf(ref: object, name: string, cause: Receiver = 'handler'): HandlerRecord {
    const { outcomes, secrets, namespaceOf } = this.context;
    const namespace = namespaceOf(ref);
    const target = namespace === undefined ? new NamespaceOutcomes('') : outcomes.of(namespace);
    const record: HandlerRecord = {
      cause,
      open: (isInitial) => {
        const ticket = target.open(isInitial, cause);
        outcomes.changed();
        return ticket;
      },
      settle: (tickets, result) => {
        // A shutdown neither adds a failure nor clears one.
        if (outcomes.isStopping) return;
        target.settle(record, tickets, result);
        outcomes.changed();
      },
      reopen: (tickets) => {
        if (!outcomes.isStopping) target.reopen(tickets);
      },
      reasonOf: (error) => `${name} threw ${errorKind(error, secrets.all)}`.slice(0, outcomeReasonMax),
    };
    return record;
  }
}

/** For a client of another copy of the SDK, whose outcomes cannot be reached. */
export function detachedHandlers(clock: Clock): ChangeHandlers {
  const outcomes = new Outcomes({
    clock,
    phase: { current: 'up' },
    healthChecks: () => 0,
    effective: (_, view) => view,
    useOf: () => () => false,
  });
  const ignore = (): undefined => undefined;
  return new ChangeHandlers({
    clock,
    outcomes,
    secrets: new KnownSecrets(),
    warn: ignore,
    namespaceOf: ignore,
  });
}
