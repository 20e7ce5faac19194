/** Pure functions by name, in the order of their precedence. A rule that does not apply has no result. */
interface Rules<Facts, Result> {
  readonly [name: string]: (facts: Facts) => Result | false | undefined;
  readonly otherwise: (facts: Facts) => Result;
}

/** @returns a function whose result is that of the first rule that applies. */
export function orderedRules<Facts, Result>(rules: Rules<Facts, Result>): (facts: Facts) => Result {
  const { otherwise, ...named } = rules;
  const list = Object.values(named);
  return (facts) => {
    for (const rule of list) {
      const result = rule(facts);
      if (result !== false && result !== undefined) return result;
    }
    return otherwise(facts);
  };
}
