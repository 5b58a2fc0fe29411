import { createHmac } from 'node:crypto';
import { equalInConstantTime } from '@coffer/kernel';
import { collection, parseNestedJson } from '@coffer/sdk';
import type { JsonObject, ReadableView } from '@coffer/sdk';
import { accountKeyOf } from './account-key.ts';
import type { Exchange } from './exchange.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { isObject, messageOf, textOf } from './signed-message.ts';

/** Lets one account in (external account binding: RFC 8555, section 7.3.4). */
export interface Binding {
  /** Secret. In base64url. */
  readonly key: string;
  /** The directory that it is for. */
  readonly place: string;
  /** In wall-clock milliseconds. */
  readonly createdMs: number;
}

/** Those that nobody has used yet, by their ids. */
export const bindings = collection<Binding>('acme/eab/');

const HASHES = new Map(Object.entries({ HS256: 'sha256', HS384: 'sha384', HS512: 'sha512' }));

const unauthorized = (what: string): AcmeProblem =>
  new AcmeProblem('unauthorized', `${what}: the client lacks sufficient authorization`);

/** @returns the id of the binding by whose key the client's was signed. @throws AcmeProblem */
export async function bindingFor({ context, directory, key }: Exchange, sent: unknown): Promise<string> {
  if (!isObject(sent)) throw malformed('externalAccountBinding field was unparseable');
  const message = messageOf(sent);
  const { alg, kid, url, nonce } = message.header;
  const hash = HASHES.get(textOf(alg) ?? '');
  if (hash === undefined) throw malformed("invalid header: unexpected value for 'alg' in eab: expected HS256");
  if (nonce !== undefined) throw malformed("nonce should not be provided in eab 'protected'");
  if (url !== directory.requestUrl)
    throw unauthorized(`invalid value for 'url' in eab 'protected': expected ${directory.requestUrl}`);
  const id = textOf(kid) ?? '';
  const binding = await usableBinding(context.view, id, directory.place);
  const proof = createHmac(hash, Buffer.from(binding.key, 'base64url')).update(
    `${message.protected}.${message.payload}`,
  );
  if (!equalInConstantTime(Buffer.from(message.signature, 'base64url'), proof.digest()))
    throw unauthorized('the signature of the external account binding is invalid');
  const named = parseNestedJson(Buffer.from(message.payload, 'base64url').toString('utf8'));
  if (!isObject(named) || (await thumbprintOf(named)) !== key.thumbprint)
    throw unauthorized('the external account binding is for another key');
  return id;
}

const thumbprintOf = async (jwk: JsonObject): Promise<string> => (await accountKeyOf(jwk)).thumbprint;

async function usableBinding(view: ReadableView, id: string, place: string): Promise<Binding> {
  const found = id === '' ? undefined : await bindings.get(view, id);
  if (found?.place !== place) throw unauthorized('the external account binding is unknown or already used');
  return found;
}
