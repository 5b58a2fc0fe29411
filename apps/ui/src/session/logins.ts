import { detailOf } from '../api/api-error.ts';
import { ask, askData } from '../api/ask.ts';
import { encodePath } from '../api/call.ts';
import { isWithin, namespace, rememberSignIn, trimNamespace } from '../api/namespace.ts';
import { finishEnding } from './ending.ts';
import type { Data, Responses } from '@coffer/api-types';

export type MfaMethod = NonNullable<LoginAnswer['auth']['mfa_requirement']>['mfa_constraints'][string]['any'][number];

/** What a login answers with, without the token: the server keeps that in the browser's cookie. */
type LoginAnswer = Responses['POST sys/mfa/validate'];

/** What a login has yet to show. */
export interface SecondFactor {
  readonly request: string;
  /** For each enforcement, the methods of which one is needed. */
  readonly choices: readonly (readonly MfaMethod[])[];
  /** By method ID: the new secrets of a user who may enroll. One counts only after a code of it was accepted. */
  readonly secrets: ReadonlyMap<string, Data<'POST identity/mfa/method/totp/self-enroll'>>;
}

/** Undefined: signed in. */
export type LoginEnd = SecondFactor | undefined;

/** Has a login made, and goes on by what came of it. @param isInWindow somebody may close the window, and try again */
export type RunLogin = (login: (maxAge?: number) => Promise<LoginEnd>, isInWindow?: boolean) => Promise<void>;

/** @throws ApiError */
async function newSecrets(request: string, methods: readonly MfaMethod[]): Promise<SecondFactor['secrets']> {
  const ids = new Set(methods.filter((method) => method.self_enrollment_enabled).map(({ id }) => id));
  const secrets = new Map<string, Data<'POST identity/mfa/method/totp/self-enroll'>>();
  for (const id of ids) {
    const fields = { mfa_request_id: request, mfa_method_id: id };
    secrets.set(id, await askData('POST identity/mfa/method/totp/self-enroll', fields, { session: 'none' }));
  }
  return secrets;
}

/** @throws ApiError */
async function endOf(answer: LoginAnswer): Promise<LoginEnd> {
  const needed = answer.auth?.mfa_requirement;
  if (!needed) return undefined;
  // Enforcements with the same methods are satisfied together.
  const byMethods = new Map(
    Object.values(needed.mfa_constraints).map(({ any }) => [any.map(({ id }) => id).join(), any]),
  );
  const request = needed.mfa_request_id;
  const choices = [...byMethods.values()];
  return { request, choices, secrets: await newSecrets(request, choices.flat()) };
}

/** The answer to such a question begins a session. */
const BEGIN = { session: 'begin' } as const;

/** @throws ApiError */
async function begin(login: () => Promise<LoginAnswer>): Promise<LoginEnd> {
  await finishEnding();
  const path = namespace();
  const next = await endOf(await login());
  if (!next) rememberSignIn(path);
  return next;
}

/** @param mount such as `userpass` @throws ApiError */
export const loginByPassword = (mount: string, name: string, password: string): Promise<LoginEnd> =>
  begin(() => ask('POST auth/{userpass}/login/{username}', { userpass: mount, username: name, password }, BEGIN));

/** @param code of an authenticator; '' to be asked on the phone, where Okta wants that @throws ApiError */
export const loginByOkta = (mount: string, name: string, password: string, code: string): Promise<LoginEnd> =>
  begin(() =>
    ask(
      'POST auth/{okta}/login/{username}',
      { okta: mount, username: name, password, ...(code === '' ? {} : { totp: code }) },
      BEGIN,
    ),
  ).catch((error: unknown) => {
    // The server responds to a wrong code as to a wrong password.
    if (code === '' || !detailOf(error, 'wrong-password')) throw error;
    throw new Error('The username, password or MFA code is incorrect.', { cause: error });
  });

/** The server trades the token for a session. @throws ApiError */
export async function loginByToken(token: string): Promise<LoginEnd> {
  await finishEnding();
  const path = namespace();
  const found = await askData('GET auth/token/lookup-self', {}, { ...BEGIN, headers: { 'x-vault-token': token } });
  const own = trimNamespace(found.namespace_path ?? '');
  // A link may have led to a namespace below that of the token.
  rememberSignIn(isWithin(path, own) ? own : path);
  return undefined;
}

/** @throws ApiError; DOMException where the person lets it be */
export async function loginByPasskey(mount: string): Promise<LoginEnd> {
  const options = await askData('POST auth/{passkey}/login/options', { passkey: mount }, { session: 'none' });
  const publicKey = PublicKeyCredential.parseRequestOptionsFromJSON(options);
  const credential = (await navigator.credentials.get({ publicKey })) as PublicKeyCredential;
  return begin(() => ask('POST auth/{passkey}/login', { passkey: mount, credential: credential.toJSON() }, BEGIN));
}

/** By the certificate that the browser shows. @throws ApiError */
export const loginByCertificate = (mount: string): Promise<LoginEnd> =>
  begin(() => ask('POST auth/{cert}/login', { cert: mount }, BEGIN));

/** @param token a personal access token @throws ApiError */
export const loginByGithub = (mount: string, token: string): Promise<LoginEnd> =>
  begin(() => ask('POST auth/{github}/login', { github: mount, token }, BEGIN));

/** @param codes by method ID; '' for a push notification @throws ApiError 403 for a wrong code: the login waits on */
export const showCodes = ({ request }: SecondFactor, codes: ReadonlyMap<string, string>): Promise<LoginEnd> =>
  begin(() => {
    const mfa_payload = Object.fromEntries([...codes].map(([id, code]) => [id, [code]]));
    return ask('POST sys/mfa/validate', { mfa_request_id: request, mfa_payload }, BEGIN);
  });

/** Windows that come back from an issuer tell this page here. */
export const CALLBACKS = 'coffer-login';

export interface Callback {
  readonly state: string;
  readonly code: string;
  /** Why the issuer lets nobody in; '' where it does. */
  readonly refusal: string;
}

/** Letters of a refusal that are shown. */
const REFUSAL_MAX = 200;

/** How long a person may take at the issuer, in milliseconds. */
const WINDOW_MS_MAX = 10 * 60_000;

/** In a window of the issuer. @throws ApiError; Error for a window that does not come back */
export async function loginInWindow(mount: string, role: string, maxAge?: number): Promise<LoginEnd> {
  // Opened at once: browsers open none later.
  const issuer = open('about:blank', 'coffer-login', 'popup,width=520,height=680');
  // A page that is shown there could lead this one to a false one.
  if (issuer) issuer.opener = null;
  try {
    const nonce = Array.from(crypto.getRandomValues(new Uint8Array(20)), (byte) => byte.toString(36)).join('');
    const redirect_uri = `${location.origin}/ui/vault/auth/${encodePath(mount)}/oidc/callback`;
    const asked = { oidc: mount, role, redirect_uri, client_nonce: nonce };
    const { auth_url: address } = await askData('POST auth/{oidc}/oidc/auth_url', asked, { session: 'none' });
    if (!address) throw new Error('The server returned no authorization URL. Check allowed_redirect_uris of the role.');
    if (address.startsWith('?')) throw new Error('The OIDC provider has no authorization endpoint.');
    const { protocol, searchParams } = new URL(address);
    if (!/^https?:$/.test(protocol)) throw new Error('The OIDC provider returned a URL that is not HTTP or HTTPS.');
    const state = searchParams.get('state');
    if (!issuer) throw new Error('The browser blocked the sign-in window. Allow pop-ups for this page.');
    const back = callbackOf(state);
    issuer.location.href = maxAge === undefined ? address : withMaxAge(new URL(address), maxAge);
    const { refusal, state: own, code } = await back;
    if (refusal !== '') throw new Error(`The OIDC provider returned an error: ${refusal.slice(0, REFUSAL_MAX)}`);
    const shown = { oidc: mount, state: own, code, client_nonce: nonce };
    return await begin(() => ask('GET auth/{oidc}/oidc/callback', shown, BEGIN));
  } finally {
    issuer?.close();
  }
}

/** Without this, an old session at the issuer would pass for a recent login. A role's lower limit stays. */
function withMaxAge(url: URL, maxAge: number): string {
  if (maxAge === 0) url.searchParams.set('prompt', 'login');
  else url.searchParams.set('max_age', String(Math.min(maxAge, Number(url.searchParams.get('max_age') ?? maxAge))));
  return url.href;
}

function callbackOf(state: string | null): Promise<Callback> {
  return new Promise((resolve, reject) => {
    const channel = new BroadcastChannel(CALLBACKS);
    const timer = setTimeout(() => {
      channel.close();
      reject(new Error('The sign-in window timed out.'));
    }, WINDOW_MS_MAX);
    channel.onmessage = ({ data }: MessageEvent<Callback>) => {
      if (data.state !== state) return;
      clearTimeout(timer);
      channel.close();
      resolve(data);
    };
  });
}
