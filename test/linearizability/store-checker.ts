import { type Call } from './history.js';
import { judge, type Judgement } from './search.js';
import { hasChanged, StoreModel, type StoreInput, type StoreOutput, type StoreStep } from './store-model.js';

export type StoreCall = Call<StoreInput, StoreOutput>;
export type StoreJudgement = Judgement<StoreInput, StoreOutput>;

/**
 * Judges whether the calls and answers of a store's clients are linearizable. If every call has a single key,
 * the history is split by key, because linearizability is local. Each part is judged by real time alone, as
 * far as that can be decided. A history with transactions over several keys is judged as a whole, in the
 * order of the revisions in its answers.
 *
 * @returns the first violation, otherwise an undecided part, otherwise that the history is linearizable
 */
export function judgeStore(history: readonly StoreCall[], budget?: number): StoreJudgement {
  // Most lost calls left no trace and can be treated as calls without effect. If there is an order without
  // them, the history is linearizable.
  const seen = valuesRead(history);
  const likely = history.filter((call) => call.output !== undefined || mayBeSeen(call, seen));
  const isLocal = history.every(({ input }) => keysOf(input).size === 1);
  const judgeAll = isLocal ? judgeByKey : judgeWhole;
  const judgement = judgeAll(likely, budget);
  const isFinal = judgement.verdict === 'linearizable' || likely.length === history.length;
  return isFinal ? judgement : judgeAll(withOneUnreadValue(history, seen), budget);
}

/**
 * Gives the same value to all lost puts whose values no client has read. No response depends on those values, and
 * the search need not try each of several equal calls.
 */
function withOneUnreadValue(
  history: readonly StoreCall[],
  seen: ReadonlySet<string | undefined>,
): StoreCall[] {
  let unread: string | undefined;
  const replace = (step: StoreStep): StoreStep => {
    if (step.kind !== 'put' || seen.has(step.value)) return step;
    unread ??= step.value;
    return { ...step, value: unread };
  };
  return history.map((call) => {
    if (call.output !== undefined) return call;
    const { compares, success, failure } = call.input;
    return { ...call, input: { compares, success: success.map(replace), failure: failure.map(replace) } };
  });
}

function valuesRead(history: readonly StoreCall[]): Set<string | undefined> {
  return new Set(history.flatMap(({ output }) => output?.steps.map(({ value }) => value) ?? []));
}

function mayBeSeen({ input }: StoreCall, seen: ReadonlySet<string | undefined>): boolean {
  const steps = [...input.success, ...input.failure];
  return steps.some((step) => step.kind === 'delete' || (step.kind === 'put' && seen.has(step.value)));
}

function judgeWhole(history: readonly StoreCall[], budget?: number): StoreJudgement {
  return judge(new StoreModel(true, claimedRevisions(history)), history, budget);
}

function judgeByKey(history: readonly StoreCall[], budget?: number): StoreJudgement {
  const parts = new Map<string, StoreCall[]>();
  for (const call of history) {
    for (const key of keysOf(call.input)) {
      const part = parts.get(key);
      if (part === undefined) parts.set(key, [call]);
      else part.push(call);
    }
  }
  const claimed = claimedRevisions(history);
  const judgements = [...parts.values()].map((part) => {
    const judgement = judge(new StoreModel(false, claimed), part, budget);
    // An order that follows the revisions is also a valid order in real time. It is easier to find, so it is
    // tried when the first search is undecided.
    return judgement.verdict === 'undecided' ? judge(new StoreModel(true, claimed), part, budget) : judgement;
  });
  const worst =
    judgements.find(({ verdict }) => verdict === 'violated') ??
    judgements.find(({ verdict }) => verdict === 'undecided');
  const ordered = judgements.reduce((sum, part) => sum + part.ordered, 0);
  const steps = judgements.reduce((sum, part) => sum + part.steps, 0);
  return { verdict: worst?.verdict ?? 'linearizable', ordered, steps, stuck: worst?.stuck ?? [] };
}

export function keysOf({ compares, success, failure }: StoreInput): Set<string> {
  return new Set([...compares, ...success, ...failure].map(({ key }) => key));
}

/** The revisions of calls whose answers are known. */
export function claimedRevisions(history: readonly StoreCall[]): Set<number> {
  const claimed = new Set<number>();
  for (const { input, output } of history) {
    if (output === undefined) continue;
    const steps = output.succeeded ? input.success : input.failure;
    if (hasChanged(steps, output.steps)) claimed.add(output.revision);
  }
  return claimed;
}
