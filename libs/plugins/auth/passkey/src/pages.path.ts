import { page } from '@coffer/browser-login/page';
import { definePath } from '@coffer/sdk';

/** Of both pages. What the server says of a mistake is for the person. */
const BEGIN = `const said = document.querySelector('output');
const button = document.querySelector('button');
const onClick = (work) => button.addEventListener('click', async () => {
  button.disabled = true;
  said.textContent = 'Follow the prompt to use your passkey.';
  try { said.textContent = await work(); }
  catch (error) { said.textContent = error.message; button.disabled = false; }
});
`;

/** Makes a passkey for the invitation that stands behind the # of the address. */
const REGISTER = `${BEGIN}const code = location.hash.slice(1);
const ask = async (path, body) => {
  const answer = await fetch(path, { method: 'POST', body: JSON.stringify({ code, ...body }) });
  const { data, errors } = answer.status === 204 ? {} : await answer.json();
  if (!answer.ok) throw new Error(errors?.join('; ') || answer.statusText);
  return data;
};
onClick(async () => {
  const publicKey = PublicKeyCredential.parseCreationOptionsFromJSON(await ask('../registration/options'));
  const credential = await navigator.credentials.create({ publicKey });
  await ask('../registration', { credential, name: document.querySelector('input').value });
  return 'Your passkey is registered. You can close this window.';
});`;

/** Takes what the passkey signs to the terminal at this very machine: to nobody else, whatever the address says. */
const LOG_IN = `${BEGIN}onClick(async () => {
  const { port, options } = JSON.parse(decodeURIComponent(location.hash.slice(1)) || '{}');
  if (!options) throw new Error('Start the login in a terminal: coffer login -method=passkey');
  const publicKey = PublicKeyCredential.parseRequestOptionsFromJSON(options);
  const credential = JSON.stringify(await navigator.credentials.get({ publicKey }));
  location.replace('http://localhost:' + Number(port) + '/passkey/callback?' + new URLSearchParams({ credential }));
  return 'Go back to your terminal.';
});`;

export const registerPage = definePath('page/register', {
  fields: {},
  help: { synopsis: 'The page on which an invited user registers a passkey.' },
  unauthenticated: true,
  read: {
    summary: 'Get the page',
    handler: () =>
      page({
        status: 200,
        title: 'Register a passkey',
        body: '<p><label>Name <input maxlength="100" placeholder="my phone"></label></p>\n<p><button>Register a passkey</button></p>\n<p><output></output></p>',
        script: REGISTER,
      }),
  },
});

export const loginPage = definePath('page/login', {
  fields: {},
  help: { synopsis: 'The page that completes a passkey login for the CLI.' },
  unauthenticated: true,
  read: {
    summary: 'Get the page',
    handler: () =>
      page({
        status: 200,
        title: 'Log in with a passkey',
        body: '<p>A terminal on this machine is waiting for a login. Continue only if you started it.</p>\n<p><button>Log in</button></p>\n<p><output></output></p>',
        script: LOG_IN,
      }),
  },
});
