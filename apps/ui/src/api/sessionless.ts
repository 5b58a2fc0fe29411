/**
 * A proxy may not pass `/ui/v1/`, and a browser may block cookies. The
 * authorization page then calls `/v1/`, and keeps its token in memory for one login.
 */
let mode: 'off' | 'allowed' | 'on' = 'off';
let login: { readonly token: string; readonly isPasted: boolean } | undefined;

export function allowSessionless(): void {
  mode = 'allowed';
}

export function switchToSessionless(): void {
  mode = 'on';
}

/** Whether the session has become unusable, and no login has replaced it. */
export const isSessionUnusable = (): boolean => mode === 'on' && !login;

export const hasOwnToken = (): boolean => login?.isPasted === false;

const mayBeUnserved = ({ status, headers }: Response): boolean =>
  status === 404 || (status === 403 && !headers.get('content-type')?.includes('json'));

/** @param url after `/v1/` */
export async function fetchApi(url: string, init: RequestInit): Promise<Response> {
  if (mode === 'on') return fetchSessionless(url, init);
  const first = await fetch(`/ui/v1/${url}`, init);
  if (mode === 'off' || !mayBeUnserved(first)) return first;
  const second = await fetchSessionless(url, init);
  if (!mayBeUnserved(second)) mode = 'on';
  return second;
}

async function fetchSessionless(url: string, init: RequestInit): Promise<Response> {
  const headers = new Headers(init.headers);
  const purpose = headers.get('x-coffer-session');
  const pasted = headers.get('x-vault-token');
  for (const name of ['x-coffer-session', 'x-coffer-half', 'x-coffer-place']) headers.delete(name);
  if (login && purpose !== 'begin' && purpose !== 'none') headers.set('x-vault-token', login.token);
  const response = await fetch(`/v1/${url}`, { ...init, headers });
  if (purpose !== 'begin' || response.status !== 200) return response;
  const { auth } = (await response.clone().json()) as { readonly auth?: { readonly client_token: string } | null };
  const token = pasted ?? auth?.client_token;
  if (token) login = { token, isPasted: pasted !== null };
  return response;
}
