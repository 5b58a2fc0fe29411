import { badRequest, definePath, field, returns } from '@coffer/sdk';
import type { JwtMount } from '../jwt-mount.ts';
import { refuseElsewhere } from '../login.path.ts';
import { askProvider } from './ask-provider.ts';
import { exchangingCode, logIn, requireClient, returning } from './callback.path.ts';
import type { Returning } from './callback.path.ts';
import { ProviderRefusal } from './provider.ts';
import type { Vouched } from './provider.ts';

/** What a client hears that has to ask again (RFC 8628, section 3.5). */
const PENDING: ReadonlySet<string> = new Set(['authorization_pending', 'slow_down']);

export const pollPath = definePath('oidc/poll', {
  fields: {
    state: field.string('OAuth state of the login.', { default: '' }),
    client_nonce: field.string('The client_nonce that was sent to auth_url.', { secret: true }),
  },
  help: { synopsis: 'Polls for the token of a login in the direct or device callback mode.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Poll for the result of a login',
    response: returns.auth,
    handler: async (engine: JwtMount, { state, client_nonce: nonce }, context) => {
      const back = await returning(engine, state, context);
      requireClient(back.login, nonce);
      refuseElsewhere(back.role, context);
      const vouched =
        back.login.deviceCode === '' ? await engine.records.kept(context.view, back.login) : await onDevice(back);
      if (!vouched) throw badRequest('authorization_pending');
      return logIn(back, vouched);
    },
  },
});

/** @throws RequestError */
function onDevice(back: Returning): Promise<Vouched> {
  return askProvider(back, exchangingCode, async (provider) => {
    try {
      return await provider.byDevice(back.role, back.login);
    } catch (error) {
      if (!(error instanceof ProviderRefusal)) throw error;
      throw badRequest(PENDING.has(error.code) ? error.code : `authorization failed: ${error.message}`);
    }
  });
}
