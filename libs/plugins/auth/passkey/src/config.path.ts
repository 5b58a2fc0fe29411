import { parseUrl } from '@coffer/kernel';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { USER_VERIFICATIONS, configs } from './config.ts';
import type { PasskeyMount } from './passkey-mount.ts';

export const configPath = definePath('config', {
  fields: {
    origins: field.commaStrings('Addresses under which browsers see this server: https://coffer.example.com:8200.'),
    rp_id: field.string('Domain that the passkeys belong to; the host of the first origin if left out.'),
    rp_name: field.string('What people see when they make a passkey.'),
    user_verification: field.string("'required' (the default), 'preferred' or 'discouraged': a PIN or a fingerprint.", {
      allowedValues: USER_VERIFICATIONS,
    }),
  },
  help: { synopsis: 'Says for which addresses the passkeys are.' },
  read: {
    summary: 'The configuration',
    handler: async (_: PasskeyMount, _fields, { view }): Promise<Response | undefined> => {
      const found = await configs.get(view);
      if (!found) return undefined;
      const { origins, rpId, rpName, userVerification } = found;
      return { data: { origins, rp_id: rpId, rp_name: rpName, user_verification: userVerification } };
    },
  },
  update: {
    summary: 'Set the configuration; what is not sent stays',
    handler: async (_: PasskeyMount, sent, { view, warn }): Promise<undefined> => {
      const before = await configs.get(view);
      const origins = sent.origins?.map(originOf) ?? before?.origins ?? [];
      const [first] = origins;
      if (first === undefined) throw badRequest('missing origins');
      const rpId = sent.rp_id || (before?.rpId ?? new URL(first).hostname);
      const other = origins.find((origin) => !belongsTo(new URL(origin).hostname, rpId));
      if (other !== undefined) {
        const advice = sent.rp_id ? '' : `: to change the domain of the passkeys, send rp_id, too`;
        throw badRequest(`rp_id: "${other}" is neither at "${rpId}" nor below it${advice}`);
      }
      const wanted = sent.user_verification ?? before?.userVerification ?? 'required';
      const userVerification = USER_VERIFICATIONS.find((each) => each === wanted);
      if (!userVerification) throw badRequest(`user_verification: expected ${USER_VERIFICATIONS.join(', ')}`);
      if (before && before.rpId !== rpId) warn(`passkeys that were made for "${before.rpId}" are good for nothing now`);
      configs.put(view, { origins, rpId, rpName: sent.rp_name ?? before?.rpName ?? 'Coffer', userVerification });
    },
  },
});

/** As browsers write it. Without TLS they have passkeys at `localhost` alone. @throws RequestError */
function originOf(text: string): string {
  const { protocol = '', hostname = '', origin = '' } = parseUrl(text) ?? {};
  const isSecure = protocol === 'https:' || (protocol === 'http:' && belongsTo(hostname, 'localhost'));
  if (!isSecure || /^[\d.]+$|^\[/.test(hostname))
    throw badRequest(`origins: expected https:// and the name of a host, or http://localhost, not "${text}"`);
  return origin;
}

const belongsTo = (host: string, domain: string): boolean => host === domain || host.endsWith(`.${domain}`);
