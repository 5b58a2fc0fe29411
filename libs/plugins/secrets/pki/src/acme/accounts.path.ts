import { field } from '@coffer/sdk';
import { accountIdOf, accounts, checkAccount, findAccount, keepAccount } from './accounts.ts';
import type { Account } from './accounts.ts';
import { accountKeyOf } from './account-key.ts';
import { signedPaths } from './acme-paths.ts';
import { bindingFor, bindings } from './bindings.ts';
import type { Directory } from './directory.ts';
import { byAccount } from './exchange.ts';
import type { AcmeAnswer, Exchange } from './exchange.ts';
import { orderIdsOf, orders } from './orders.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { isObject, messageOf, verifiedPayload } from './signed-message.ts';

const CONTACTS_MAX = 10;
const CONTACT_LENGTH_MAX = 254;

const urlOf = ({ url }: Directory, id: string): string => `${url}account/${id}`;

function answer(directory: Directory, id: string, { status, contact }: Account): AcmeAnswer {
  const location = urlOf(directory, id);
  return {
    location,
    body: { status, orders: `${location}/orders`, ...(contact.length > 0 ? { contact } : {}) },
  };
}

/** @throws AcmeProblem */
function contactsOf(sent: unknown): readonly string[] | undefined {
  if (sent === undefined) return undefined;
  if (!Array.isArray(sent) || !sent.every((one) => typeof one === 'string'))
    throw malformed('contact: expected a list of addresses');
  if (sent.length > CONTACTS_MAX || sent.some((one) => one.length > CONTACT_LENGTH_MAX))
    throw new AcmeProblem('invalidContact', `contact: expected at most ${String(CONTACTS_MAX)} addresses`);
  const odd = sent.find((one) => !/^mailto:[^\s@?,]+@[^\s@?,]+$/i.test(one));
  if (odd !== undefined)
    throw new AcmeProblem(
      /^[a-z]+:/i.test(odd) && !/^mailto:/i.test(odd) ? 'unsupportedContact' : 'invalidContact',
      `contact: expected mailto: and one address, got ${odd}`,
    );
  return sent;
}

/** @throws AcmeProblem */
async function bindingOf(exchange: Exchange, sent: unknown): Promise<string> {
  if (sent !== undefined) return bindingFor(exchange, sent);
  if (exchange.directory.config.eab_policy === 'not-required') return '';
  throw new AcmeProblem(
    'externalAccountRequired',
    "the request must include a value for the 'externalAccountBinding' field",
  );
}

const newAccountPaths = signedPaths('new-account', {
  fields: {},
  synopsis: 'Creates an ACME account, or finds the account of a key.',
  summary: 'The account of the key',
  async handler(exchange) {
    const { pki, context, directory, key, payload = {}, signer } = exchange;
    const { view, nowMs, request } = context;
    if (signer) throw malformed("cannot submit to newAccount with 'kid'");
    const known = await accountIdOf(view, directory, key.thumbprint);
    if (known !== undefined) {
      const account = await findAccount(view, directory, known);
      checkAccount(account, directory);
      return answer(directory, known, account);
    }
    if (payload.onlyReturnExisting === true)
      throw new AcmeProblem(
        'accountDoesNotExist',
        'an account with this key does not exist: the request specified an account that does not exist',
      );
    const contact = contactsOf(payload.contact) ?? [];
    const binding = await bindingOf(exchange, payload.externalAccountBinding);
    const bindingRecord = binding === '' ? undefined : await bindings.get(view, binding);
    if (binding === '') pki.acmeLimits.countAccount(request.connection.remoteAddress);
    else bindings.delete(view, binding);
    const id = pki.mount.random.uuid();
    const { place } = directory;
    const { jwk, thumbprint } = key;
    const account = {
      place,
      status: 'valid',
      contact,
      jwk,
      thumbprint,
      usedMs: nowMs,
      endedMs: 0,
      binding,
      createdMs: nowMs,
      ...(bindingRecord ? { bindingCreatedMs: bindingRecord.createdMs } : {}),
    } as const;
    keepAccount(view, id, account);
    const { body, location = '' } = answer(directory, id, account);
    const { externalAccountBinding } = payload;
    const bound = binding === '' ? {} : { externalAccountBinding };
    return { status: 201, location, body: { ...body, ...bound } };
  },
});

const accountField = { account_id: field.name('ID of the account.') };

/** @throws AcmeProblem where another account signed */
function ownAccount(exchange: Exchange, id: string): ReturnType<typeof byAccount> {
  const own = byAccount(exchange);
  if (own.signer.id !== id) throw new AcmeProblem('unauthorized', 'the account belongs to another client');
  return own;
}

const accountPaths = signedPaths('account/:account_id', {
  effect: 'withdrawal',
  fields: accountField,
  synopsis: 'Reads, updates or deactivates an ACME account.',
  summary: 'The account',
  handler(exchange, { account_id: id }) {
    const { context, directory, payload = {}, signer } = ownAccount(exchange, id);
    if (payload.externalAccountBinding !== undefined) throw malformed('not allowed to update EAB data in accounts');
    if (payload.status !== undefined && payload.status !== 'deactivated' && payload.status !== 'valid')
      throw malformed('status: expected deactivated');
    const contact = contactsOf(payload.contact) ?? signer.account.contact;
    const ends = payload.status === 'deactivated';
    const changed: Account = {
      ...signer.account,
      contact,
      ...(ends ? { status: 'deactivated', endedMs: context.nowMs } : {}),
    };
    if (ends || payload.contact !== undefined) accounts.put(context.view, id, changed);
    return Promise.resolve(answer(directory, id, changed));
  },
});

/** In one answer; a link leads to the next ones. */
const ORDERS_PAGE = 100;

const ordersPaths = signedPaths('account/:account_id/orders', {
  fields: accountField,
  synopsis: 'Lists the orders of an account, except invalid ones.',
  summary: 'The URLs of the orders',
  handler: (exchange, { account_id: id }) => ordersAnswer(exchange, id, undefined),
});

const ownOrdersPaths = signedPaths('orders', {
  fields: {},
  synopsis: 'Lists the orders of the account that signs the request.',
  summary: 'The URLs of the orders',
  handler: (exchange) => ordersAnswer(exchange, byAccount(exchange).signer.id, undefined),
});

const furtherOrdersPaths = signedPaths('account/:account_id/orders/:after', {
  fields: { ...accountField, after: field.name('ID of the last order on the previous page.') },
  synopsis: "Lists the next page of an account's orders.",
  summary: 'The URLs of the orders',
  handler: (exchange, { account_id: id, after }) => ordersAnswer(exchange, id, after),
});

async function ordersAnswer(exchange: Exchange, id: string, after: string | undefined): Promise<AcmeAnswer> {
  const { context, directory } = ownAccount(exchange, id);
  const { view } = context;
  const ids = await orderIdsOf(view, id, { limit: ORDERS_PAGE, ...(after === undefined ? {} : { after }) });
  const found = await Promise.all(ids.map(async (order) => ({ order, is: await orders.get(view, `${id}/${order}`) })));
  const last = ids.length === ORDERS_PAGE ? ids.at(-1) : undefined;
  return {
    body: {
      orders: found
        .filter(({ is }) => is && is.status !== 'invalid')
        .map(({ order }) => `${directory.url}order/${order}`),
    },
    links: last === undefined ? [] : [`<${urlOf(directory, id)}/orders/${last}>;rel="next"`],
  };
}

const keyChangePaths = signedPaths('key-change', {
  effect: 'withdrawal',
  fields: {},
  synopsis: 'Changes the key of an account (RFC 8555, section 7.3.5).',
  summary: 'The account with its new key',
  async handler(exchange) {
    const { context, directory, key, payload, signer } = byAccount(exchange);
    if (!payload) throw malformed('the payload must be a JWS signed by the new key');
    const inner = messageOf(payload);
    const { jwk, url, nonce } = inner.header;
    if (!isObject(jwk) || url !== directory.requestUrl || nonce !== undefined)
      throw malformed("the inner JWS must have 'jwk', the same 'url' as the outer JWS, and no 'nonce'");
    const next = await accountKeyOf(jwk);
    const said = await verifiedPayload(inner, next, context.request);
    if (said?.account !== urlOf(directory, signer.id))
      throw malformed(`account: expected ${urlOf(directory, signer.id)}`);
    if (!isObject(said.oldKey) || (await accountKeyOf(said.oldKey)).thumbprint !== key.thumbprint)
      throw malformed('oldKey: expected the current key of the account');
    const other = await accountIdOf(context.view, directory, next.thumbprint);
    if (other !== undefined)
      throw new AcmeProblem('malformed', 'the new key is already used by an account', {
        status: 409,
        location: urlOf(directory, other),
      });
    const { jwk: publicJwk, thumbprint } = next;
    const account = { ...signer.account, jwk: publicJwk, thumbprint };
    keepAccount(context.view, signer.id, account, signer.account);
    return answer(directory, signer.id, account);
  },
});

export const accountPathsOfAcme = [
  ...newAccountPaths,
  ...accountPaths,
  ...ordersPaths,
  ...ownOrdersPaths,
  ...furtherOrdersPaths,
  ...keyChangePaths,
];
