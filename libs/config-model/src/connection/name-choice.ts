import { isRuntimePrefix, isRuntimeVariable } from '../output/variable-policy.js';
import { type ConnectionUrl } from './connection-url.js';

/** Selects the variables that a release may set. */
export type NameChoice = Pick<ConnectionUrl, 'prefix' | 'vars' | 'varsFile'>;

/** The reason why the preload does not allow these names of `CONCLAVE_URL`. */
export function objectionToUrl({ prefix, vars, varsFile }: NameChoice): string | undefined {
  const forbidden = vars?.find(isRuntimeVariable);
  if (forbidden !== undefined)
    return `a release must not set ${forbidden}; remove it from vars in CONCLAVE_URL`;
  if (prefix === undefined || (varsFile ?? vars) !== undefined) return undefined;
  return isRuntimePrefix(prefix) || /^TS(_NODE)?_?$/i.test(prefix)
    ? `the prefix ${prefix} would let a release control the runtime; use one such as APP in CONCLAVE_URL`
    : undefined;
}

/** Shorter than the list for files, because an operator has named each of these variables. */
const reservedName = /^(PATH|NODE_OPTIONS|NODE_PATH|BASH_ENV|(LD|DYLD|CONCLAVE)_.*)$/;

/** The reason why the CLI does not allow these names. The operator, and never a release, must choose what can be set. */
export function objectionToFlags({ prefix, vars }: NameChoice): string | undefined {
  const reserved = vars?.find((name) => reservedName.test(name));
  if (reserved !== undefined)
    return `--vars: a release must not set ${reserved}; set it in the environment instead`;
  if (prefix === '') return '--prefix is empty; pass one such as APP, or list names in --vars';
  if (prefix === undefined) return undefined;
  if (vars === undefined && isRuntimePrefix(prefix))
    return `--prefix ${prefix} would let a release set variables that control the runtime; use a prefix such as APP, or list names in --vars`;
  const start = prefix.endsWith('_') ? prefix : `${prefix}_`;
  const unprefixed = vars?.find((name) => !name.startsWith(start));
  return unprefixed && `--vars takes names with their prefix; use ${start}${unprefixed}`;
}
