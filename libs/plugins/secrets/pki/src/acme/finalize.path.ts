import { field } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { isSameKey, pemOf } from '@coffer/x509';
import { certificates } from '../inventory/certificate-store.ts';
import { signAndKeep, wantedFor } from '../issuing/certify.ts';
import { oneChainOf } from '../issuers/issuer-chain.ts';
import { allIssuers, issuerPem, issuers, certificateOf, signingIssuer } from '../issuers/issuers.ts';
import type { FoundIssuer } from '../issuers/issuers.ts';
import { kindOf } from '../issuers/keys.ts';
import { toSerialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { checkCsrKey } from '../issuing/read-csr.ts';
import { subjectFor } from '../names/subject.ts';
import { usagesFor } from '../issuing/usages.ts';
import { validityFor, withinIssuer } from '../issuing/validity.ts';
import type { Validity } from '../issuing/validity.ts';
import { signedPaths } from './acme-paths.ts';
import type { Directory } from './directory.ts';
import { byAccount } from './exchange.ts';
import type { AccountExchange, AcmeAnswer } from './exchange.ts';
import { requestFor } from './order-request.ts';
import { authorizationsOf, describeOrder, findOrder, namesFor, orders, statusOf } from './orders.ts';
import { AcmeProblem, malformed } from './problem.ts';

const orderField = { order_id: field.name('ID of the order.') };

/** X.520 has no room for longer common names. In characters. */
const COMMON_NAME_MAX = 64;

/** As the role says, but no longer than ACME may have, and than the issuer lives. */
function validityIn(pki: Pki, { role, config }: Directory, issuer: FoundIssuer, nowMs: number): Validity {
  const { notBeforeMs, notAfterMs } = validityFor(pki, role, {}, nowMs, () => undefined);
  const { leafNotAfterBehavior: behavior } = issuer.issuer;
  const leafNotAfterBehavior = behavior === 'err' ? 'truncate' : behavior;
  return withinIssuer(
    { notBeforeMs, notAfterMs: Math.min(notAfterMs, nowMs + config.max_ttl * 1000) },
    { ...issuer, issuer: { ...issuer.issuer, leafNotAfterBehavior } },
    nowMs,
  );
}

const finalizePaths = signedPaths('order/:order_id/finalize', {
  fields: orderField,
  synopsis: 'Finalizes a validated order by signing its CSR.',
  summary: 'The order with its certificate',
  async handler(exchange, { order_id: id }) {
    const { pki, context, directory, key, payload = {}, signer } = byAccount(exchange);
    const { view, nowMs } = context;
    const order = await findOrder(view, signer.id, id);
    const status = statusOf(order, await authorizationsOf(view, signer.id, order), nowMs);
    if (status !== 'ready')
      throw new AcmeProblem('orderNotReady', `order is status ${status}, needs to be in ready state`);
    const request = requestFor(payload.csr, order.identifiers, key);
    checkCsrKey(request, directory.role);
    const { type } = kindOf(request.publicKey);
    const role = { ...directory.role, key_usage: usagesFor(directory.role.key_usage, type) };
    const names = namesFor(order.identifiers);
    const hosts = [request.subject.commonName.toLowerCase(), ...(role.require_cn ? names.alt_names : [])];
    const commonName = hosts.find((name) => names.alt_names.includes(name) && name.length <= COMMON_NAME_MAX);
    // All names come from the order: what else the request says counts for nothing.
    const sent = { ...names, ...(commonName === undefined ? {} : { common_name: commonName }) };
    const subject = await subjectFor({ ...role, require_cn: false }, sent, undefined, context);
    const issuer = await signingIssuer(view, directory.issuer.id);
    const validity = validityIn(pki, directory, issuer, nowMs);
    const wanted = wantedFor(role, issuer, subject, request.publicKeyDer);
    const { serial } = await signAndKeep(pki, wanted, validity, context, { accountId: signer.id, orderId: id });
    const done = {
      ...order,
      status: 'valid' as const,
      serial: toSerialKey(serial),
      certificateEndMs: validity.notAfterMs,
    };
    orders.put(view, `${signer.id}/${id}`, done);
    return { location: `${directory.url}order/${id}`, body: describeOrder(directory, id, done, 'valid', []) };
  },
});

/** Issuers of the same name and key, signed by others: clients may trust either. */
async function alternativesTo(view: ReadableView, from: FoundIssuer): Promise<readonly FoundIssuer[]> {
  const { subjectName, publicKey } = from.certificate;
  return (await allIssuers(view)).filter(
    ({ id, certificate }) =>
      id !== from.id && certificate.subjectName === subjectName && isSameKey(certificate.publicKey, publicKey),
  );
}

/** @param by the id of an alternative issuer. @throws AcmeProblem */
async function chainAnswer(exchange: AccountExchange, id: string, by: string | undefined): Promise<AcmeAnswer> {
  const { context, directory, signer } = exchange;
  const { view } = context;
  const { status, serial } = await findOrder(view, signer.id, id);
  if (status !== 'valid')
    throw new AcmeProblem('orderNotReady', `order is status ${status}, needs to be in valid state`);
  const stored = await certificates.get(view, serial);
  const issuer = stored && (await issuers.get(view, stored.issuerId));
  if (!stored || !issuer) throw malformed('the certificate or its issuer was deleted');
  const from = { id: stored.issuerId, issuer, certificate: certificateOf(issuer) };
  const all = [from, ...(await alternativesTo(view, from))];
  const chosen = by === undefined ? from : all.find((one) => one.id === by);
  if (!chosen) throw malformed('no such certificate chain');
  const chain = (await oneChainOf(view, chosen)).map((one) => issuerPem(one.issuer));
  const url = `${directory.url}order/${id}/cert`;
  return {
    text: {
      contentType: 'application/pem-certificate-chain',
      body: [pemOf('CERTIFICATE', stored.certificate), ...chain, ''].join('\n'),
    },
    links: all
      .filter((one) => one.id !== chosen.id)
      .map((one) => `<${one.id === from.id ? url : `${url}/${one.id}`}>;rel="alternate"`),
  };
}

const certificatePaths = signedPaths('order/:order_id/cert', {
  fields: orderField,
  synopsis: 'Returns the certificate chain of an order.',
  summary: 'The chain in PEM format',
  handler: (exchange, { order_id: id }) => chainAnswer(byAccount(exchange), id, undefined),
});

const alternativePaths = signedPaths('order/:order_id/cert/:chain', {
  fields: { ...orderField, chain: field.name('ID of an issuer with the same subject and key.') },
  synopsis: 'Returns the certificate of an order with an alternate chain.',
  summary: 'The chain in PEM format',
  handler: (exchange, { order_id: id, chain }) => chainAnswer(byAccount(exchange), id, chain),
});

export const finalizePathsOfAcme = [...finalizePaths, ...certificatePaths, ...alternativePaths];
