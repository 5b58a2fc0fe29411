import type { JsonObject, RawResponse, RequestContext } from '@coffer/sdk';
import type { Pki } from '../pki.ts';
import { accountKeyOf } from './account-key.ts';
import type { AccountKey } from './account-key.ts';
import { checkAccount, findAccount } from './accounts.ts';
import type { Account } from './accounts.ts';
import type { Directory } from './directory.ts';
import { nonceEpoch } from './nonces.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { isObject, readMessage, textOf, verifiedPayload } from './signed-message.ts';

/** A signed request whose signature, address and nonce are right. */
export interface Exchange {
  readonly pki: Pki;
  readonly context: RequestContext;
  readonly directory: Directory;
  readonly key: AccountKey;
  /** Undefined where the client only reads. */
  readonly payload: JsonObject | undefined;
  /** Of who signed by an account's address, and not by a key. */
  readonly signer?: { readonly id: string; readonly account: Account };
}

/** The same of an account that may act. */
export type AccountExchange = Exchange & Required<Pick<Exchange, 'signer'>>;

/** @throws AcmeProblem */
export async function readExchange(pki: Pki, context: RequestContext, directory: Directory): Promise<Exchange> {
  const { view, request } = context;
  const message = readMessage(request.rawBody ?? new Uint8Array());
  const { kid, jwk, nonce, url } = message.header;
  if (kid === undefined && jwk === undefined)
    throw malformed(
      "failed to json unmarshal 'protected': invalid header: got neither required fields of 'kid' nor 'jwk'",
    );
  if (kid !== undefined && jwk !== undefined)
    throw malformed("invalid header: got both account 'kid' and 'jwk' in the same message; expected only one");
  const signer = kid === undefined ? undefined : await accountAt(context, directory, textOf(kid) ?? '');
  if (!signer && !isObject(jwk)) throw malformed("invalid header: expected a key as 'jwk'");
  const key = await accountKeyOf(signer?.account.jwk ?? (jwk as JsonObject));
  const payload = await verifiedPayload(message, key, request);
  if (url !== directory.requestUrl)
    throw new AcmeProblem('unauthorized', `url: expected ${directory.requestUrl}, to which the request was sent`);
  const epoch = (await nonceEpoch.get(view))?.id;
  if (epoch === undefined || !pki.nonces.use(epoch, textOf(nonce) ?? '', request.id))
    throw new AcmeProblem('badNonce', 'the client sent an unacceptable anti-replay nonce');
  return { pki, context, directory, key, payload, ...(signer ? { signer } : {}) };
}

async function accountAt(
  { view }: RequestContext,
  directory: Directory,
  kid: string,
): Promise<{ readonly id: string; readonly account: Account }> {
  const id = kid.slice(kid.lastIndexOf('/') + 1);
  return { id, account: await findAccount(view, directory, id) };
}

/** @throws AcmeProblem where nobody's account signed, or one that may do nothing */
export function byAccount(exchange: Exchange): AccountExchange {
  const { signer } = exchange;
  if (!signer) throw malformed("cannot process request without a 'kid'");
  checkAccount(signer.account, exchange.directory);
  return { ...exchange, signer };
}

/** What a handler answers: an object, or a text of another type. */
export interface AcmeAnswer {
  readonly status?: number;
  readonly body?: Readonly<Record<string, unknown>>;
  readonly text?: { readonly contentType: string; readonly body: string };
  /** The address of what was made. */
  readonly location?: string;
  /** Beside that of the directory: `<https://…>;rel="up"`. */
  readonly links?: readonly string[];
  readonly retryAfterSeconds?: number;
}

/** Headers that each answer has: a new nonce, and the way to the directory. */
export async function usualHeaders(
  { nonces }: Pki,
  { view }: RequestContext,
  { url }: Directory,
  links: readonly string[] = [],
): Promise<Readonly<Record<string, string>>> {
  const epoch = (await nonceEpoch.get(view))?.id;
  return {
    'cache-control': 'no-store',
    link: [`<${url}directory>;rel="index"`, ...links].join(', '),
    ...(epoch === undefined ? {} : { 'replay-nonce': nonces.make(epoch) }),
  };
}

export function answerOf(
  { status = 200, body = {}, text, location, retryAfterSeconds }: AcmeAnswer,
  headers: Readonly<Record<string, string>>,
): RawResponse {
  return {
    status,
    contentType: text?.contentType ?? 'application/json',
    body: text?.body ?? JSON.stringify(body),
    headers: {
      ...headers,
      ...(location === undefined ? {} : { location }),
      ...(retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) }),
    },
  };
}
