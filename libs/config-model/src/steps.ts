/** A job that may be interrupted wherever it yields. */
export type Steps<T = void> = Generator<void, T, void>;

/** Takes all steps without a pause. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
