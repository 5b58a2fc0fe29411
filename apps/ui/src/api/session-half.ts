/**
 * What this origin keeps of its session, for all tabs: the cookie is worth nothing without it, and goes to other ports
 * of the host, too.
 */
const KEY = 'coffer-half';

/** '': nobody is signed in here. */
export const sessionHalf = (): string => localStorage.getItem(KEY) ?? '';

export const keepHalf = (half: string): void => localStorage.setItem(KEY, half);

/** After the end of its session. Another one may have begun meanwhile, in another tab: that one stays. */
export function forgetHalf(half: string): void {
  if (sessionHalf() === half) localStorage.removeItem(KEY);
}

/** Calls `listener` when another tab begins a session. @returns a function that stops this */
export function onSignInElsewhere(listener: () => void): () => void {
  const listen = ({ key, newValue }: StorageEvent): void => {
    if (key === KEY && newValue !== null) listener();
  };
  addEventListener('storage', listen);
  return () => removeEventListener('storage', listen);
}
