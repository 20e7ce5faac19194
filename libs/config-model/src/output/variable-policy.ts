import { parseEnvFile } from '../pasted/env-file.js';
import { checkVariableOptions, isVariableName, type VariableOptions } from './variables.js';

/** Loaders, runtimes and common libraries read these families to find code, trust anchors or proxies. */
const runtimePrefix = new RegExp(
  `^(_|PYTHON|PERL|RUBY|(${[
    'LD DYLD GLIBC GCONV MALLOC BASH PROMPT XDG CONCLAVE',
    'NODE NPM YARN BUN DENO JAVA JDK DOTNET CORECLR GEM BUNDLE LUA PHP PIP',
    'GIT SSH SSL OPENSSL CURL REQUESTS HTTP HTTPS ALL NO',
  ]
    .join(' ')
    .replaceAll(' ', '|')})(_|$))`,
  'i',
);

/** Narrower than the prefixes, because applications have names such as `NODE_ENV` and `HTTP_PORT`. Windows ignores case. */
const runtimeVariable = new RegExp(
  `^(${[
    'PATH BASH_ENV GCONV_PATH GLIBC_TUNABLES (LD|DYLD|CONCLAVE|NPM_CONFIG|OPENSSL|SSL_CERT|TS_NODE)_.*',
    'NODE_(OPTIONS|PATH|TLS_.*|EXTRA_CA_CERTS|USE_.*|DEBUG.*|REPL_.*|V8_.*|COMPILE_CACHE|ICU_DATA|REDIRECT_WARNINGS|CHANNEL_.*|UNIQUE_ID)',
    'PYTHON(PATH|HOME|STARTUP) PERL5(OPT|LIB) RUBY(OPT|LIB) _?JAVA_(TOOL_)?OPTIONS JDK_JAVA_OPTIONS',
  ]
    .join(' ')
    .replaceAll(' ', '|')})$`,
  'i',
);

/** True when the prefix would let a release set variables that control the runtime. */
export function isRuntimePrefix(prefix: string): boolean {
  return runtimePrefix.test(prefix);
}

/** True for `NODE_OPTIONS` and the other variables that load code, change trust, or configure Conclave. */
export function isRuntimeVariable(name: string): boolean {
  return runtimeVariable.test(name);
}

/** Tells an SDK inside `conclave run` which keys its process got as variables: `{ env, namespaces, variables }`. */
export const supervisedVariable = 'CONCLAVE_RUN_VARIABLES';

/** How an operator has chosen the variables that a release may set. */
export interface VariableChoice {
  readonly prefix?: string | undefined;
  readonly vars?: readonly string[] | undefined;
  /** The content of a file such as `.env.example`. Its values are ignored. */
  readonly example?: string | undefined;
}

/**
 * The options for a choice. An example file documents all variables of an application, so those that control the
 * runtime are left out without an error.
 *
 * @throws ConfigModelError for a malformed file, prefix or name.
 */
export function variableOptionsOf({ prefix, vars, example }: VariableChoice): VariableOptions {
  const listed = example === undefined ? undefined : [...parseEnvFile(example).values.keys()];
  const permitted = listed?.filter((name) => isVariableName(name) && !isRuntimeVariable(name));
  const only = (vars ?? permitted) && [...(vars ?? []), ...(permitted ?? [])];
  checkVariableOptions({ prefix, only });
  return { prefix, only, keepsNames: true };
}
