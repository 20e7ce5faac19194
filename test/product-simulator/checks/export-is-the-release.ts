import dotenv from 'dotenv';
import { type Commit } from '../model/model.js';
import { type Published } from '../model/published.js';
import { variablesOf } from '../model/variables.js';
import { type Exchange } from '../world/api.js';
import { hasRoleIn } from '../world/cast.js';
import { Checker, type Export } from './checker.js';

/** From an exported `.env` file, dotenv reads the variables of the current release. */
export class ExportIsTheRelease extends Checker {
  /** A rollout can be promoted during an export, so each state of the current step is valid. */
  private states = [this.model.published];
  private hasFailedRequest = false;

  override onCommit({ before, after }: Commit): void {
    if (before !== after) this.states.push(after);
  }

  onExchange({ result }: Exchange): void {
    this.hasFailedRequest ||= result === undefined;
  }

  override afterStep(): void {
    this.states = [this.model.published];
    this.hasFailedRequest = false;
  }

  onExport(exported: Export): void {
    const { env, name, user, effective, file } = exported;
    const subject = `the export of ${env}/${name}`;
    if (file === undefined) {
      const mayFail = this.states.some((state) => hasUnquotableValue(expectedOf(state, exported, [])));
      if (!this.hasFailedRequest && !mayFail)
        this.report('export-fails', `${subject} fails, but no request did`);
      return;
    }
    for (const base of effective ? file.missingBases : [])
      if (hasRoleIn(user, base)) this.report('export-omits-base', `${subject} omits ${base} for ${user}`);
    const actual = dotenv.parse(file.content);
    if (hasUnquotableValue(actual))
      this.report('wrong-export', `${subject} has a value that a shell misreads`);
    const deviations = this.states.map((state) => {
      const expected = expectedOf(state, exported, file.missingBases);
      return Object.keys({ ...expected, ...actual }).filter((each) => actual[each] !== expected[each]);
    });
    if (deviations.every(({ length }) => length > 0))
      this.report('wrong-export', `${subject} differs from the release at ${deviations.at(-1)!.join(', ')}`);
  }
}

/** A shell and dotenv share no quoting for such a value, so the export rejects it. */
function hasUnquotableValue(variables: Readonly<Record<string, string>>): boolean {
  return Object.values(variables).some((text) => text.includes("'") && /["$`\\]/.test(text));
}

function expectedOf(
  state: Published,
  { env, name, effective }: Export,
  missingBases: readonly string[],
): Readonly<Record<string, string>> {
  if (!effective) return variablesOf(state.document(env, name)!.values);
  const empty = { release: '', values: new Map(), bases: [] };
  return variablesOf(state.with(missingBases.map((base) => [`${env}/${base}`, empty])).effective(env, name));
}
