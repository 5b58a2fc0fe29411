/** The namespaces of this tab, as full paths without a trailing slash; '' is the root. Their names are no secret. */
const SIGN_IN_KEY = 'coffer-namespace';
const SWITCHED_KEY = 'coffer-switched-namespace';

let isSigningIn = false;

/** The namespace that the user signed in to. Requests about the session go there. */
export const signInNamespace = (): string => sessionStorage.getItem(SIGN_IN_KEY) ?? '';

/** The namespace that requests go to. */
export const namespace = (): string => (isSigningIn ? null : sessionStorage.getItem(SWITCHED_KEY)) ?? signInNamespace();

/** A namespace path without slashes at its ends. */
export const trimNamespace = (path: string): string => path.replaceAll(/^\/+|\/+$/g, '');

/** Sets the namespace to sign in to. */
export function setNamespace(name: string): void {
  const path = trimNamespace(name);
  if (path === '') sessionStorage.removeItem(SIGN_IN_KEY);
  else sessionStorage.setItem(SIGN_IN_KEY, path);
}

/** Moves the tab to the sign-in namespace or a descendant. The caller discards what was read in the last one. */
export function switchNamespace(path: string): void {
  if (path === signInNamespace()) sessionStorage.removeItem(SWITCHED_KEY);
  else sessionStorage.setItem(SWITCHED_KEY, path);
}

/** While the sign-in page shows, a switch is suspended: the user's auth method is in the sign-in namespace. */
export function setSigningIn(isShown: boolean): void {
  isSigningIn = isShown;
}
