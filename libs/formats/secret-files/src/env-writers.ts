import { isPlainKey } from './values.ts';

/** The text that sets a variable, or why the target cannot hold it. */
export type Assignment = string | { readonly problem: string };

/** Linux starts no program if one `NAME=value` has this size. */
const VARIABLE_BYTES_LIMIT = 128 * 1024;
const DOCKER_LINE_BYTES_LIMIT = 64 * 1024;

const bytesOf = (text: string): number => new TextEncoder().encode(text).length;

/** A value as an environment variable: strings as they are, all else as JSON. */
export const variableText = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));

/** Why no file of environment variables can hold this key or value; undefined if some can. */
export function variableProblem(key: string, text: string): string | undefined {
  if (!isPlainKey(key)) return 'the name of an exported variable has only letters, digits, "_", "." and "-"';
  if (text.includes('\0')) return 'an environment variable cannot hold a NUL byte';
  if (/\p{Surrogate}/u.test(text)) return 'an environment variable cannot hold invalid Unicode';
  if (bytesOf(`${key}=${text}`) >= VARIABLE_BYTES_LIMIT) return 'an environment variable must be smaller than 128 KiB';
  return undefined;
}

/** @param patterns separated by white space */
const anyOf = (patterns: string): RegExp => new RegExp(`^(?:${patterns.trim().split(/\s+/).join('|')})$`);

/** Read-only, overwritten by the shell, or evaluated as arithmetic, which can run commands. */
const SHELL_RESERVED = anyOf(`
  _ BASHOPTS BASHPID BASH_(?!ENV$).* COMP_WORDBREAKS DIRSTACK EPOCHREALTIME EPOCHSECONDS EUID FUNCNAME GROUPS HISTCMD
  LINENO MAILCHECK OPTIND PIPESTATUS PPID RANDOM SECONDS SHELLOPTS SHLVL SRANDOM UID`);

function shell(key: string, text: string): Assignment {
  if (!/^[A-Za-z_]\w*$/.test(key))
    return { problem: 'a name in a shell has only ASCII letters, digits and "_", and starts with no digit' };
  if (SHELL_RESERVED.test(key)) return { problem: 'the shell reserves this name' };
  return `export ${key}='${text.replaceAll("'", "'\\''")}'`;
}

/** Whether Node and python-dotenv read a value without quotes as it is. */
const needsNoQuotes = (text: string): boolean => !/^[\s'"`]|[#\p{Cc}]|\s$/u.test(text);

/** Node has three kinds of quotes, and no escape but `\n` in double quotes. */
function node(key: string, text: string): Assignment {
  if (/^\d+$/.test(key)) return { problem: 'process.env cannot have a number as a name' };
  if (text.includes('\r')) return { problem: 'Node drops carriage returns' };
  const quote = ["'", '"', '`'].find((each) => !text.includes(each) && !(each === '"' && text.includes('\\n')));
  if (quote !== undefined) return `${key}=${quote}${text}${quote}`;
  return needsNoQuotes(text) ? `${key}=${text}` : { problem: 'Node cannot escape the quotes in this value' };
}

/** Next.js and dotenv-expand expand `$` in all quotes. Their parser has no escape for a quote or a backslash. */
function dotenvExpand(key: string, text: string): Assignment {
  if (!/^(?!\d+$|__proto__$)[\w.-]+$/.test(key)) return { problem: 'dotenv skips this name' };
  const escaped = text.replaceAll('$', () => '\\$');
  // A final backslash would escape the closing quote.
  if (!text.endsWith('\\')) {
    const quote = ["'", '`'].find((each) => !text.includes(each));
    if (quote !== undefined && !text.includes('\r')) return `${key}=${quote}${escaped}${quote}`;
    if (!/"|\\[nr]/.test(text)) return `${key}="${escaped.replaceAll('\r', '\\r')}"`;
  }
  if (needsNoQuotes(text) && !/[\u2028\u2029]/.test(text)) return `${key}=${escaped}`;
  return { problem: 'dotenv cannot escape the quotes or backslashes in this value' };
}

function pythonDotenv(key: string, text: string): Assignment {
  if (text.includes('${') && text.includes('}', text.indexOf('${')))
    return { problem: 'python-dotenv expands ${…}, even in quotes' };
  if (!/['\\\r]/.test(text)) return `${key}='${text}'`;
  if (!text.endsWith('\\')) return `${key}="${text.replaceAll(/[\\"]/g, '\\$&').replaceAll('\r', '\\r')}"`;
  if (needsNoQuotes(text)) return `${key}=${text}`;
  return { problem: 'python-dotenv misreads a quoted value that ends with a backslash' };
}

/** Docker takes the rest of the line, with any quotes. */
function docker(key: string, text: string): Assignment {
  const line = `${key}=${text}`;
  if (/[\r\n]/.test(text)) return { problem: "Docker's env file cannot hold a line break" };
  return bytesOf(line) < DOCKER_LINE_BYTES_LIMIT
    ? line
    : { problem: "a line of Docker's env file must be smaller than 64 KiB" };
}

/** Compose has escapes only in double quotes. */
function compose(key: string, text: string): Assignment {
  if (!/^[\w.-]+$/.test(key)) return { problem: 'a name in Compose has only ASCII letters, digits, "_", "." and "-"' };
  return `${key}="${text
    .replaceAll(/[\\"$]/g, '\\$&')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')}"`;
}

/** The runner's default variables. Other names with their prefixes, such as GITHUB_TOKEN, can be set. */
const GITHUB_RESERVED = anyOf(`
  NODE_OPTIONS RUNNER_(ARCH|DEBUG|ENVIRONMENT|NAME|OS|TEMP|TOOL_CACHE|WORKSPACE)
  GITHUB_(ACTIONS?|ACTION_(PATH|REF|REPOSITORY)|ACTOR(_ID)?|(API|GRAPHQL|SERVER)_URL|(BASE|HEAD)_REF|ENV)
  GITHUB_(EVENT_(NAME|PATH)|JOB|OUTPUT|PATH|REF(_NAME|_PROTECTED|_TYPE)?|REPOSITORY(_OWNER)?(_ID)?|RETENTION_DAYS)
  GITHUB_(RUN_(ATTEMPT|ID|NUMBER)|SHA|STATE|STEP_SUMMARY|TRIGGERING_ACTOR|WORKFLOW(_REF|_SHA)?|WORKSPACE)`);

function githubActions(key: string, text: string): Assignment {
  if (GITHUB_RESERVED.test(key.toUpperCase())) return { problem: 'GitHub Actions reserves this name' };
  if (text.endsWith('\r')) return { problem: 'Windows runners drop a carriage return at the end of a value' };
  const lines = new Set(text.split(/[\r\n]/));
  let delimiter = 'EOF';
  while (lines.has(delimiter)) delimiter += '_';
  return `${key}<<${delimiter}\n${text}\n${delimiter}`;
}

/** How each target is given a variable that has no `variableProblem`. */
export const ENV_WRITERS = {
  shell,
  node,
  'dotenv-expand': dotenvExpand,
  'python-dotenv': pythonDotenv,
  docker,
  compose,
  'github-actions': githubActions,
};
