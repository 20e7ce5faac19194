import { type ConfigTree } from '../value.js';
import { type NamedValue } from './named-values.js';
import { unicodeEscape, UnrepresentableError } from './unrepresentable.js';
import { type VariableOptions, variablesOf } from './variables.js';

/**
 * Variables through which an assignment alone runs code. Bash evaluates `RANDOM='a[$(command)]'` as
 * arithmetic, however it is quoted; the others select what the next command executes.
 */
const executingName =
  /^(?:S?RANDOM|SECONDS|OPTIND|HISTCMD|LINENO|MAILCHECK|MAILPATH|BASHPID|BASH_.*|PS[0-4]|PROMPT_COMMAND|ENV|IFS|PATH|LD_.*|DYLD_.*|NODE_OPTIONS)$/;

/** systemd does not accept a byte order mark or a Unicode noncharacter. */
const notForSystemd = /[\uFEFF\p{Noncharacter_Code_Point}]/gu;

/**
 * Renders a file that the dotenv package, Node's `util.parseEnv`, a POSIX shell, systemd and Compose all read to
 * the same values. They share no escape sequence, so a value is only ever put in quotes within which all of it is literal.
 *
 * @throws UnrepresentableError when no such quotes exist, and as `renderVariables` does.
 */
export function renderDotenv(tree: ConfigTree, options: VariableOptions): string {
  const { variables, problems } = variablesOf(tree, options);
  let file = '';
  for (const variable of variables) {
    // A second name that the caller did not list must not fail a request that succeeds without it.
    if (variable.isAlias === true && options.only === undefined && executingName.test(variable.name))
      continue;
    const text = textOf(variable);
    const reason = problemOf(variable.name, text);
    if (reason === undefined) file += `${variable.name}=${inQuotes(text)}\n`;
    else problems.push({ paths: [variable.path], reason });
  }
  if (problems.length > 0) throw new UnrepresentableError('dotenv', problems);
  return file;
}

/** JSON has its own escapes, so every list fits in single quotes. */
function textOf({ value, text }: NamedValue): string {
  if (typeof value === 'string') return text;
  const escaped = (character: string): string => character.split('').map(unicodeEscape).join('');
  return text.replaceAll("'", escaped).replaceAll(notForSystemd, escaped);
}

function problemOf(name: string, text: string): string | undefined {
  if (executingName.test(name)) return `would set ${name}, which can execute code (use a prefix)`;
  if (text.includes('\r')) return 'contains a carriage return';
  if (text.search(notForSystemd) >= 0) return 'contains a byte order mark or a Unicode noncharacter';
  // Compose and the dotenv package take the backslash for an escape of the closing quote.
  if (text.endsWith('\\')) return 'ends with a backslash';
  return text.includes("'") && /["$`\\]/.test(text)
    ? 'contains a single quote together with a double quote, dollar sign, backtick or backslash'
    : undefined;
}

function inQuotes(text: string): string {
  return text.includes("'") ? `"${text}"` : `'${text}'`;
}
