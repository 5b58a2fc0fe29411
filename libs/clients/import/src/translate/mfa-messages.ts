/** The fields that the import reads of the messages in which Vault stores login MFA. */
import { flag, integer, message, repeated, text } from '@coffer/protobuf';
import type { Received } from '@coffer/protobuf';

const texts = repeated(text);

/** A TOTP method, and the key that a user got by it, both begin with these fields. */
const TOTP_FIELDS = {
  issuer: [1, text],
  period: [2, integer],
  algorithm: [3, integer],
  digits: [4, integer],
  skew: [5, integer],
  keySize: [6, integer],
} as const;
const totpKeyMessage = message(TOTP_FIELDS);
const totpMethodMessage = message({ ...TOTP_FIELDS, qrSize: [7, integer], attemptsMax: [8, integer] });
export type TotpSettings = Received<typeof totpKeyMessage>;

/** An entry of an entity's map of MFA secrets. */
export const mfaSecretEntry = message({ methodId: [1, text], secret: [2, message({ totp: [2, totpKeyMessage] })] });

const oktaMessage = message({
  orgName: [1, text],
  apiToken: [2, text],
  production: [3, flag],
  baseUrl: [4, text],
  primaryEmail: [5, flag],
});

const duoMessage = message({
  integrationKey: [1, text],
  secretKey: [2, text],
  apiHostname: [3, text],
  pushInfo: [4, text],
  usePasscode: [5, flag],
});

const pingMessage = message({
  base64Key: [1, text],
  useSignature: [2, flag],
  token: [3, text],
  idpUrl: [4, text],
  orgAlias: [5, text],
  adminUrl: [6, text],
  authenticatorUrl: [7, text],
});
export type PingSettings = Received<typeof pingMessage>;

export const methodMessage = message({
  type: [1, text],
  name: [2, text],
  usernameFormat: [5, text],
  totp: [6, totpMethodMessage],
  okta: [7, oktaMessage],
  duo: [8, duoMessage],
  ping: [9, pingMessage],
});
export type MfaMethod = Received<typeof methodMessage>;

export const enforcementMessage = message({
  name: [1, text],
  methodIds: [3, texts],
  accessors: [4, texts],
  authTypes: [5, texts],
  groupIds: [6, texts],
  entityIds: [7, texts],
  id: [8, text],
});
