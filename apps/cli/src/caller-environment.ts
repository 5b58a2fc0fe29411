import { isWindows } from '@coffer/kernel';

type Environment = Readonly<Record<string, string | undefined>>;

/** For each variable that the launcher may change: `=` and the caller's value, or empty if it was not set. */
const SAVED = 'COFFER_SAVED_';

/**
 * The environment that Coffer was called with, for users' programs. `process.env` is the one that `apps/cli/bin` has
 * hardened, for Coffer and its own processes.
 */
export function callerEnvironment(own: Environment = process.env): Environment {
  // /proc/self/environ in base64, from before the shell dropped or added anything.
  if (own.COFFER_CALLER_ENVIRON) return restore(parseEnviron(own.COFFER_CALLER_ENVIRON));
  return isWindows ? ignoringCase(restore(own)) : restore(own);
}

/** As `process.env` on Windows, where `PATH` is usually spelled `Path`. */
function ignoringCase(env: Environment): Environment {
  const values = new Map(Object.entries(env).map(([name, value]) => [name.toUpperCase(), value]));
  return new Proxy(env, { get: (_, name) => values.get(String(name).toUpperCase()) });
}

function parseEnviron(base64: string): Environment {
  const entries = Buffer.from(base64, 'base64').toString().split('\0');
  return Object.fromEntries(
    entries.flatMap((entry) => {
      const at = entry.indexOf('=');
      return at > 0 ? [[entry.slice(0, at), entry.slice(at + 1)]] : [];
    }),
  );
}

function restore(env: Environment): Environment {
  const variables = new Map(Object.entries(env));
  for (const [name, saved] of [...variables]) {
    if (!name.startsWith(SAVED)) continue;
    variables.delete(name);
    if (saved) variables.set(name.slice(SAVED.length), saved.slice(1));
    else variables.delete(name.slice(SAVED.length));
  }
  return Object.fromEntries(variables);
}
