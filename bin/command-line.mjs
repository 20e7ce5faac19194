// Decides which parser gets a command line, without loading any of them.

/** Commands that connect to a config center. apps/cli parses them. */
export const centerCommands = 'login logout context config locks elections jobs services tokens'.split(' ');

/** Commands that connect to the store. apps/cli parses them. */
export const clusterCommands =
  'get put del watch lease lock run status endpoint member move-leader alarm compact defrag user role auth'.split(
    ' ',
  );

/**
 * As with etcdctl, connection flags may precede the command.
 * @param {readonly string[]} words
 */
function isClusterCommand(words) {
  const isName = (word = '') => [...clusterCommands, 'compaction', 'snapshot'].includes(word);
  const name = /^-(?!h$|-help$)/.test(words[0] ?? '') ? words.find(isName) : words[0];
  // The other snapshot commands work on files and are part of the server.
  if (name === 'snapshot')
    return words.find((word) => /^(save|status|restore|convert)$/.test(word)) === 'save';
  return isName(name);
}

/** @param {readonly string[]} words */
export function isClientCommand(words) {
  return (
    centerCommands.includes(words[0]) ||
    isClusterCommand(words) ||
    /^help (connection|aliases)$/.test(words.join(' '))
  );
}

/**
 * Moves flags behind the command that has them. `--context prod config get` must not become the store's `get`.
 * @param {string[]} words
 */
function moveLeadingFlags(words) {
  let count = 0;
  while (/^--(json$|(context|env)(=|$))/.test(words[count] ?? ''))
    count += /^--(context|env)$/.test(words[count]) ? 2 : 1;
  if (!centerCommands.includes(words[count])) count = Number(words[0] === '--json');
  const flags = words.splice(0, count);
  words.splice(words.includes('--') ? words.indexOf('--') : words.length, 0, ...flags);
}

/**
 * Rewrites `--version`, `help COMMAND` and leading flags to the forms that the parsers accept.
 * @param {readonly string[]} given
 */
export function normalize(given) {
  const words = [...given];
  if (/^(-V|--?version)$/.test(words[0] ?? '')) words[0] = 'version';
  // Only names may follow, because a flag could consume --help as its value.
  if (/^help(?! (connection|aliases|help)$)( \w\S*)+( --all)?$/.test(words.join(' ')))
    words.push(`--${words.shift()}`);
  moveLeadingFlags(words);
  return words;
}
