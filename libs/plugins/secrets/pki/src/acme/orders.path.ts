import { RequestError, defineTask, field } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { certificates } from '../inventory/certificate-store.ts';
import type { Pki } from '../pki.ts';
import { subjectFor } from '../names/subject.ts';
import { signedPaths } from './acme-paths.ts';
import type { Directory } from './directory.ts';
import { checkCertifies } from './directory.ts';
import { byAccount } from './exchange.ts';
import type { AccountExchange } from './exchange.ts';
import { identifiersOf, keyOf } from './identifiers.ts';
import type { Identifier } from './identifiers.ts';
import {
  authorizations,
  authorizationsOf,
  challengesFor,
  describeOrder,
  findOrder,
  forgetOrder,
  namesFor,
  orders,
  statusOf,
} from './orders.ts';
import type { Order } from './orders.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { certificateNamed } from './renewal.ts';

const LIFE_MS = 24 * 3_600_000;
const TOKEN_BYTES = 32;

/** @throws AcmeProblem for names that the role will not certify, before anybody proves them */
async function checkNames(
  { role }: Directory,
  identifiers: readonly Identifier[],
  context: RequestContext,
): Promise<void> {
  try {
    await subjectFor({ ...role, require_cn: false }, namesFor(identifiers), undefined, context);
  } catch (error) {
    if (error instanceof RequestError && error.code === 'bad-request')
      throw new AcmeProblem('rejectedIdentifier', error.message, { cause: error });
    throw error;
  }
}

/**
 * Notes on a certificate that this order takes its place (RFC 9773, section 5).
 *
 * @throws AcmeProblem
 */
async function markReplaced(
  { context, signer }: AccountExchange,
  replaces: unknown,
  identifiers: readonly Identifier[],
  orderId: string,
): Promise<void> {
  const { view, nowMs } = context;
  const { key, stored } = (typeof replaces === 'string' && (await certificateNamed(view, replaces))) || {};
  if (key === undefined || stored?.acme?.accountId !== signer.id)
    throw malformed('replaces: expected the ID of a certificate issued to this account');
  const before = await orders.get(view, `${signer.id}/${stored.acme.orderId}`);
  const names = before?.identifiers.map(keyOf) ?? [];
  if (before && !identifiers.some((one) => names.includes(keyOf(one))))
    throw malformed('replaces: the certificate has no identifier in common with this order');
  const { replacedBy = '' } = stored.acme;
  const other = replacedBy === '' ? undefined : await orders.get(view, `${signer.id}/${replacedBy}`);
  if (other && statusOf(other, await authorizationsOf(view, signer.id, other), nowMs) !== 'invalid')
    throw new AcmeProblem('alreadyReplaced', 'replaces: another order already replaces this certificate');
  certificates.put(view, key, { ...stored, acme: { ...stored.acme, replacedBy: orderId } });
}

const newOrderPaths = signedPaths('new-order', {
  fields: {},
  synopsis: 'Creates an ACME order.',
  summary: 'A new order with its authorizations',
  async handler(exchange) {
    const own = byAccount(exchange);
    const { pki, context, directory, payload = {}, signer } = own;
    const { view, nowMs, request } = context;
    const { mount } = pki;
    const identifiers = identifiersOf(payload.identifiers);
    if (payload.notBefore !== undefined || payload.notAfter !== undefined)
      throw malformed('NotBefore and NotAfter are not supported');
    await checkNames(directory, identifiers, context);
    checkCertifies(directory);
    pki.acmeLimits.countOrder(request.connection.remoteAddress, signer.id, identifiers.length);
    const id = mount.random.uuid();
    const { replaces } = payload;
    if (replaces !== undefined) await markReplaced(own, replaces, identifiers, id);
    const expiresMs = nowMs + LIFE_MS;
    const made = identifiers.map((identifier) => {
      const challenges = challengesFor(identifier).map((type) => ({
        type,
        status: 'pending' as const,
        token: Buffer.from(mount.random.bytes(TOKEN_BYTES)).toString('base64url'),
      }));
      return [mount.random.uuid(), { identifier, status: 'pending' as const, expiresMs, challenges }] as const;
    });
    for (const [each, authorization] of made) authorizations.put(view, `${signer.id}/${each}`, authorization);
    const order: Order = {
      status: 'pending',
      expiresMs,
      identifiers,
      authorizationIds: made.map(([each]) => each),
      serial: '',
      certificateEndMs: 0,
      replaces: typeof replaces === 'string' ? replaces : '',
    };
    orders.put(view, `${signer.id}/${id}`, order);
    await endingOrders.at(mount, view, `${signer.id}/${id}`, expiresMs);
    return {
      status: 201,
      location: `${directory.url}order/${id}`,
      body: describeOrder(directory, id, order, 'pending', []),
    };
  },
});

/** Strangers leave orders behind: what came to nothing goes with its day, and the proofs of all others. */
export const endingOrders = defineTask('acme-order', {
  run: ({ mount }: Pki, name: string): Promise<void> =>
    mount.transact(async (view) => {
      const [accountId = '', id = ''] = name.split('/');
      const order = await orders.get(view, name);
      if (!order) return;
      await forgetOrder(view, accountId, id);
      if (order.status === 'valid') orders.put(view, name, { ...order, authorizationIds: [] });
    }),
});

const orderPaths = signedPaths('order/:order_id', {
  fields: { order_id: field.name('ID of the order.') },
  synopsis: 'Reads an ACME order.',
  summary: 'The order',
  async handler(exchange, { order_id: id }) {
    const { context, directory, signer } = byAccount(exchange);
    const order = await findOrder(context.view, signer.id, id);
    const proofs = await authorizationsOf(context.view, signer.id, order);
    const status = statusOf(order, proofs, context.nowMs);
    return { location: `${directory.url}order/${id}`, body: describeOrder(directory, id, order, status, proofs) };
  },
});

export const orderPathsOfAcme = [...newOrderPaths, ...orderPaths];
