/*
 * Namespaces are full paths without a trailing slash; '' is the root. A page has one namespace, which its URL names:
 * going to another one loads the page again, so that nothing read or typed in one appears in the other.
 */

/** Shared by all tabs, as the session is. */
const SIGN_IN_KEY = 'coffer-namespace';
const PARAMETER = 'namespace';

/** Undefined until the sign-in, if the URL names none. */
let ofPage: string | undefined;
/** What the user entered on the sign-in page. */
let entered: string | undefined;
let isSigningIn = false;

/** A namespace path without slashes at its ends. */
export const trimNamespace = (path: string): string => path.replaceAll(/^\/+|\/+$/g, '');

const parseNamespace = (text: string): string => trimNamespace(text.trim()).replace(/^root(\/|$)/, '');

export const isWithin = (path: string, ancestor: string): boolean =>
  ancestor === '' || `${path}/`.startsWith(`${ancestor}/`);

const lastSignIn = (): string | null => localStorage.getItem(SIGN_IN_KEY);

/** The namespace that the user signed in to. Requests about the session go there. */
export const signInNamespace = (): string => lastSignIn() ?? '';

/** The last one, unless the URL leads out of it. */
function suggestedSignIn(): string {
  const last = lastSignIn();
  return last !== null && isWithin(ofPage ?? last, last) ? last : (ofPage ?? '');
}

/** The namespace of the screens, also while the sign-in page hides them. */
export const pageNamespace = (): string => ofPage ?? signInNamespace();

/** The namespace that requests go to. */
export const namespace = (): string => (isSigningIn ? (entered ?? suggestedSignIn()) : pageNamespace());

/** Sets the namespace to sign in to. */
export function setNamespace(name: string): void {
  entered = parseNamespace(name);
}

export const rememberSignIn = (path: string): void => localStorage.setItem(SIGN_IN_KEY, path);

/** While the sign-in page shows, requests go to the namespace of the user's auth method. */
export function setSigningIn(isShown: boolean): void {
  isSigningIn = isShown;
}

function namespaceOfUrl(): string | undefined {
  const named = new URLSearchParams(location.search).get(PARAMETER);
  return named === null ? undefined : parseNamespace(named);
}

/** At the start of the page. */
export function adoptUrlNamespace(): void {
  ofPage = namespaceOfUrl();
}

/** Once there is a session: a URL without a namespace means the one of the sign-in. */
export function pinNamespace(): void {
  ofPage ??= signInNamespace();
}

/** Whether the page's namespace is the one of the sign-in, or below it. */
export const isPageWithinSignIn = (): boolean => ofPage === undefined || isWithin(ofPage, signInNamespace());

/** A page in any namespace; by default the overview. */
export const pageUrl = (path: string, page = ''): string =>
  `/ui/${page}?${PARAMETER}=${encodeURIComponent(path || 'root')}`;

/** For the router: routes do not see the namespace, and every link has it. */
export const namespaceRewrite = {
  input: ({ url }: { readonly url: URL }): URL => {
    url.searchParams.delete(PARAMETER);
    return url;
  },
  output: ({ url }: { readonly url: URL }): URL => {
    if (ofPage !== undefined) url.searchParams.set(PARAMETER, ofPage || 'root');
    return url;
  },
};
