import { Controller, Get, Inject, Res } from '@nestjs/common';
import type { Response } from 'express';
import { page } from '@coffer/browser-login/page';
import { PAGE_SETTINGS, setUiHeaders } from './page-settings.ts';
import type { PageSettings } from './page-settings.ts';

const BODY = `<form hidden>
<p><b>An application</b> is requesting your identity.</p>
<p>You are logging in to <strong></strong>. Continue only if your account belongs there.</p>
<p><label>Auth method <select name="mount"></select></label></p>
<p><label>Username <input name="username" autocomplete="username"></label></p>
<p><label>Password <input name="password" type="password" autocomplete="current-password"></label></p>
<p hidden><label>Authenticator code <input name="code" autocomplete="one-time-code"></label></p>
<p><button>Log in and authorize</button></p>
</form>
<p><output></output></p>`;

/**
 * Asks whether the application is known before it shows a form: links from strangers lead here, too. Then it logs the
 * person in, and has the provider make a code for the application. The server judges where that may go before it makes
 * one, so the browser is sent nowhere else. The token never leaves the page, and is revoked. One that cannot be revoked
 * ends by itself.
 */
const SCRIPT = `const place = location.pathname.replace('/ui/vault/', '/v1/');
const root = place.replace(/identity\\/oidc\\/provider\\/[^/]+\\/authorize$/, '');
const [, provider] = /([^/]+)\\/authorize$/.exec(place);
// Whoever administers a namespace can read what is typed for it, and links lead to any.
document.querySelector('strong').textContent =
  (root === '/v1/' ? 'the root namespace' : 'the namespace ' + decodeURIComponent(root.slice(4))) +
  ' of ' + location.host + ', provider ' + provider;
const wanted = new URLSearchParams(location.search);
const form = document.querySelector('form');
const { mount, username, password, code } = form.elements;
const said = document.querySelector('output');
const ask = async (path, body, token) => {
  const answer = await fetch(path, {
    method: body ? 'POST' : 'GET',
    headers: token ? { 'X-Vault-Token': token } : {},
    ...(body && { body: JSON.stringify(body) }),
  });
  const data = answer.status === 204 ? {} : await answer.json();
  if (!answer.ok) {
    const text = data.error_description || data.errors?.join('; ') || answer.statusText;
    throw Object.assign(new Error(text), { status: answer.status });
  }
  return data;
};
const byPasskey = async (path) => {
  const { data } = await ask(path + '/options', {});
  const publicKey = PublicKeyCredential.parseRequestOptionsFromJSON(data);
  return ask(path, { credential: await navigator.credentials.get({ publicKey }) });
};
let factor;
const askForCode = (wanted) => {
  factor = wanted;
  code.value = '';
  code.closest('p').hidden = !wanted;
  code.placeholder = wanted && wanted.type !== 'totp' ? 'leave empty for a push' : '';
  if (wanted) code.focus();
};
const showCode = async ({ request, id }) => {
  try {
    const answer = await ask(root + 'sys/mfa/validate', { mfa_request_id: request, mfa_payload: { [id]: [code.value] } });
    askForCode(undefined);
    return answer;
  } catch (error) {
    // The login waits on after a wrong code (403), and is gone after any other refusal.
    if (error.status && error.status !== 403 && error.status < 500) askForCode(undefined);
    throw error;
  }
};
const logIn = async () => {
  if (factor) return showCode(factor);
  const path = root + 'auth/' + mount.value + 'login';
  return mount.selectedOptions[0].dataset.type === 'passkey'
    ? byPasskey(path)
    : ask(path + '/' + encodeURIComponent(username.value), { password: password.value });
};
form.addEventListener('submit', async (event) => {
  event.preventDefault();
  said.textContent = '';
  try {
    const { auth } = await logIn();
    const needed = auth.mfa_requirement;
    if (needed) {
      askForCode({ request: needed.mfa_request_id, ...Object.values(needed.mfa_constraints)[0].any[0] });
      return;
    }
    const granted = await ask(place + location.search, undefined, auth.client_token).finally(() =>
      ask(root + 'auth/token/revoke-self', {}, auth.client_token).catch(console.warn));
    const back = new URL(wanted.get('redirect_uri'));
    for (const [name, value] of Object.entries(granted)) if (value !== '') back.searchParams.set(name, value);
    location.replace(back);
  } catch (error) {
    said.textContent = error.message;
  }
});
const usual = ['userpass', 'ldap', 'radius', 'passkey'].map((type) => [type + '/', { type }]);
const offered = ask(root + 'sys/internal/ui/mounts').catch((error) => {
  // People can still choose where logins usually are.
  console.warn(error);
  return {};
});
offered.then(({ data }) => {
  const shown = Object.entries(data?.auth ?? {}).filter(([, { type }]) => usual.some(([, each]) => each.type === type));
  for (const [path, { type }] of shown.length > 0 ? shown : usual) {
    const option = mount.appendChild(new Option(path.slice(0, -1), path));
    option.dataset.type = type;
  }
});
ask(place.replace(/authorize$/, 'application') + location.search)
  .then(({ redirect_uri: back }) => {
    // An application on a phone has no host.
    document.querySelector('b').textContent = new URL(back).host || 'An application';
    form.hidden = false;
  })
  .catch((error) => {
    said.textContent = 'This login link is not valid. Do not enter your password. ' + error.message;
  });`;

/** People whom an application sends here log in and agree, so that it hears who they are. */
@Controller('ui/vault')
export class ConsentController {
  readonly #settings: PageSettings;

  constructor(@Inject(PAGE_SETTINGS) settings: PageSettings) {
    this.#settings = settings;
  }

  /** The authorization endpoint in a provider's discovery document, as in Vault. */
  @Get(['identity/oidc/provider/:name/authorize', '*namespace/identity/oidc/provider/:name/authorize'])
  async authorize(@Res() response: Response): Promise<void> {
    await setUiHeaders(this.#settings, response);
    const { raw } = page({ status: 200, title: 'Log in', body: BODY, script: SCRIPT });
    // The policy of the page is stricter than any that operators write for the UI.
    response.type('text/html').set({ 'cache-control': 'no-store', ...raw?.headers });
    response.send(raw?.body);
  }
}
