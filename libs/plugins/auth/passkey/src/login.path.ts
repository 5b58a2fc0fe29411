import { RequestError, badRequest, definePath, field, isAllowedFrom, returns, schema } from '@coffer/sdk';
import { generateAuthenticationOptions, verifyAuthenticationResponse } from '@simplewebauthn/server';
import type { AuthenticationResponseJSON } from '@simplewebauthn/server';
import { challengeIn, refuseLongParts } from './client-data.ts';
import { configOf, pageAt } from './config.ts';
import type { Ceremony, Config } from './config.ts';
import type { PasskeyMount } from './passkey-mount.ts';
import { userByHandle, users } from './user.ts';
import type { Passkey } from './user.ts';

const PURPOSE = 'login';

/**
 * The passkey of nobody: for unknown ones a signature is checked, too, so that no time tells them. Its point is the
 * generator of P-256 (FIPS 186-5), written in COSE.
 */
const NOBODY: Pick<Passkey, 'id' | 'publicKey' | 'counter'> = {
  id: '',
  publicKey: Buffer.from(
    'a5010203262001215820' +
      '6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296' +
      '225820' +
      '4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5',
    'hex',
  ).toString('base64url'),
  counter: 0,
};

/**
 * Mistakes that an operator may have to see to, as the library's messages begin. Only these words tell complaints
 * apart: the rest of a message is the stranger's, who could fill the log with a new one for each login.
 */
const TOLD_APART = ['Unexpected authentication response origin', 'Unexpected RP ID hash', 'Response counter value'];

/** The same for all that may be wrong with a passkey. */
const refusal = (): RequestError => new RequestError('invalid-credentials', 'unknown passkey or invalid assertion');

const optionsResponse = returns.data({
  challenge: schema.string('The WebAuthn challenge, in base64url.'),
  rpId: schema.string('ID of the relying party.').optional(),
  timeout: schema.int('Milliseconds that the browser waits for the user.').optional(),
  userVerification: schema.string('Whether the authenticator must verify the user.').optional(),
  page: schema.string('URL of the page that signs in with a passkey.'),
});

export const loginOptionsPath = definePath('login/options', {
  fields: {},
  help: { synopsis: 'Starts a login: returns the WebAuthn challenge and request options.' },
  unauthenticated: true,
  effect: 'ordinary',
  update: {
    summary: 'Options for `navigator.credentials.get`',
    response: optionsResponse,
    handler: async ({ challenges, mount }: PasskeyMount, _fields, { view, request }) => {
      const { origins, rpId, userVerification } = await configOf(view);
      const challenge = challenges.make(PURPOSE);
      const options = await generateAuthenticationOptions({ rpID: rpId, challenge, userVerification });
      // For terminals: they may know this server by an address at which browsers have no passkeys.
      const page = pageAt(origins, request.namespace, mount.path(), 'login');
      return { data: { ...options, page } };
    },
  },
});

export const loginPath = definePath('login', {
  fields: { credential: field.map('Result of `navigator.credentials.get`, as JSON.', { secret: true }) },
  help: { synopsis: 'Authenticates with a WebAuthn assertion.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (engine: PasskeyMount, sent, { view, request, nowMs }) => {
      const config = await configOf(view);
      const credential = sent.credential as unknown as AuthenticationResponseJSON | undefined;
      if (!credential) throw badRequest('missing credential');
      refuseLongParts(credential);
      const challenge = challengeIn(credential);
      const begun = engine.challenges.open(PURPOSE, challenge);
      if (!begun || (await engine.used.get(view, begun)))
        throw badRequest('the login challenge has expired or was already used: start the login again');
      const found = await userByHandle(view, credential.response.userHandle);
      const passkey = found?.user.passkeys.find(({ id }) => id === credential.id);
      const assertion = await verifiedAssertion(engine, credential, challenge, config, passkey ?? NOBODY);
      if (!found || !passkey || !assertion) throw refusal();
      const { counter, ...ceremony } = assertion;
      const { name, user } = found;
      const { parameters } = user;
      if (!isAllowedFrom(request.connection.remoteAddress, parameters.boundCidrs)) throw refusal();
      engine.used.put(view, begun, true);
      const passkeys = user.passkeys.map((each) => (each === passkey ? { ...each, counter, usedMs: nowMs } : each));
      users.put(view, name, { ...user, passkeys });
      return {
        login: {
          displayName: name,
          policies: parameters.policies,
          metadata: { username: name },
          alias: { name },
          parameters,
          renewable: true,
          internal: { username: name, passkey: passkey.id, ceremony },
          refusal,
        },
      };
    },
  },
});

/** With how often the passkey was used by now; undefined where its answer is not good. */
async function verifiedAssertion(
  { complaints }: PasskeyMount,
  response: AuthenticationResponseJSON,
  expectedChallenge: string,
  { origins, rpId, userVerification }: Config,
  { id, publicKey, counter }: Pick<Passkey, 'id' | 'publicKey' | 'counter'>,
): Promise<(Ceremony & { readonly counter: number }) | undefined> {
  try {
    const { verified, authenticationInfo } = await verifyAuthenticationResponse({
      response,
      expectedChallenge,
      expectedOrigin: [...origins],
      expectedRPID: rpId,
      requireUserVerification: userVerification === 'required',
      credential: { id, publicKey: new Uint8Array(Buffer.from(publicKey, 'base64url')), counter },
    });
    const { newCounter, origin, userVerified } = authenticationInfo;
    return verified ? { counter: newCounter, rpId, origin, userVerified } : undefined;
  } catch (error) {
    // An origin that is missing in the configuration, or a passkey that was copied: strangers hear of neither.
    const { message } = error as Error;
    complaints.log(
      'passkey login rejected',
      { error },
      TOLD_APART.find((words) => message.startsWith(words)),
    );
    return undefined;
  }
}
