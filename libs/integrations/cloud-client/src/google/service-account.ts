import { createPrivateKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import type { HttpRequest } from '@coffer/http-client';
import type { CredentialsFile } from './credentials-file.ts';

/** The key of a service account, as Google gives it out in a file. */
export interface ServiceAccount {
  readonly email: string;
  readonly keyId: string;
  readonly key: KeyObject;
  readonly tokenUrl: string;
}

const GRANT_TYPE = 'urn:ietf:params:oauth:grant-type:jwt-bearer';
const ASSERTION_SECONDS = 300;

/** @param refuse makes the error; it is told nothing secret */
export function parseServiceAccount(file: CredentialsFile, refuse: (reason: string) => Error): ServiceAccount {
  const { client_email: email, private_key_id: keyId, private_key: pem, token_uri: tokenUrl } = file;
  if (typeof email !== 'string' || typeof keyId !== 'string' || typeof pem !== 'string' || typeof tokenUrl !== 'string')
    throw refuse('expected client_email, private_key_id, private_key and token_uri');
  try {
    return { email, keyId, key: createPrivateKey(pem), tokenUrl };
  } catch {
    throw refuse('private_key is not a PEM-encoded key');
  }
}

/** A token for what the account itself signs (RFC 7523, section 2.1). */
export async function accountTokenRequest(account: ServiceAccount, scope: string, nowMs: number): Promise<HttpRequest> {
  const { SignJWT } = await import('jose');
  const seconds = Math.floor(nowMs / 1000);
  const assertion = await new SignJWT({ scope })
    .setProtectedHeader({ alg: 'RS256', typ: 'JWT', kid: account.keyId })
    .setIssuer(account.email)
    .setAudience(account.tokenUrl)
    .setIssuedAt(seconds)
    .setExpirationTime(seconds + ASSERTION_SECONDS)
    .sign(account.key);
  return {
    url: account.tokenUrl,
    method: 'POST',
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: new URLSearchParams({ grant_type: GRANT_TYPE, assertion }).toString(),
  };
}
