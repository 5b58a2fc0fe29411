/** The way of an order (RFC 8555, section 7.4). Each step may be taken twice. */
import { createHash, createPrivateKey } from 'node:crypto';
import { readJson } from '@coffer/http-client';
import { decodeUtf8Lossy } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { RequestError } from '@coffer/sdk';
import { extensions, makingPair, writeOtherNames, writeRequest, writeSubject } from '@coffer/x509';
import { Refusal, listIn, objectIn, problemText, textIn, waitMsOf } from './authority.ts';
import type { Authority, Json } from './authority.ts';
import type { ProviderSettings } from './dns/dns-provider.ts';
import { missingRecord, placeOf, serversOf } from './dns/lookups.ts';
import { plainName, withoutWildcard } from './dns/names.ts';
import { readingChain } from './read-chain.work.ts';
import { certificates, configOf } from './records.ts';
import type { Acme, Certificate, Issued, Order } from './records.ts';
import { timeText } from './status.ts';
import { laid, lay, providerOf } from './txt-records.ts';

/** What a step works with. */
export interface Step {
  readonly acme: Acme;
  readonly name: string;
  readonly certificate: Certificate;
  readonly settings: ProviderSettings;
  readonly authority: Authority;
  readonly signal: AbortSignal;
}

/** What came of a step: the certificate, or the order to go on with. `waitMs` is the least to wait. */
export type Progress = { readonly issued: Issued } | { readonly order: Order; readonly waitMs: number };

const CURVES: Readonly<Record<number, string>> = { 256: 'prime256v1', 384: 'secp384r1' };
const COMMON_NAME_LENGTH_MAX = 64;
/** Questions under way at once. A hundred, one after the other, take longer than a task may. */
const AT_ONCE = 5;
/** By so much the authority's clock may be ahead of the node's. */
const AHEAD_MS_MAX = 15 * 60_000;

async function inGroups<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<readonly R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += AT_ONCE)
    results.push(...(await Promise.all(items.slice(at, at + AT_ONCE).map(work))));
  return results;
}

/**
 * Tries DNS first: a mistake there costs nothing of the authority's limits.
 *
 * @param onOrdering is called before the authority hears of the order: it may count it, whatever it answers
 */
export async function beginOrder(step: Step, onOrdering: () => void): Promise<Order> {
  const { acme, certificate, settings, authority, signal } = step;
  const { mount } = acme;
  const { domains, keyType, keyBits } = certificate.wish;
  const config = await configOf(mount);
  await (await providerOf(mount, settings)).check(signal);
  const places = await inGroups(
    [...new Set(domains.map(withoutWildcard))],
    async (domain) => [domain, await placeOf(domain, settings.zone, config, signal)] as const,
  );
  await serversOf(settings, config, signal);
  const url = await authority.urlOf('newOrder');
  const pair = await mount.offLoop(makingPair, keyType === 'rsa' ? keyBits : (CURVES[keyBits] ?? ''));
  const identifiers = domains.map((value) => ({ type: 'dns', value }));
  const replaces = (await authority.directory()).renewalInfo ? (certificate.issued?.renewalId ?? '') : '';
  const ask = (more: object) => authority.post('ordering', url, { identifiers, ...more });
  onOrdering();
  const { headers } = await ask(replaces === '' ? {} : { replaces }).catch((error: unknown) => {
    // An order that was given up may count as its replacement, or its domains are others (RFC 9773, section 5).
    if (replaces !== '' && error instanceof Refusal && error.code === 'bad-request') return ask({});
    throw error;
  });
  const begunMs = mount.clock.nowMs();
  return { id: mount.random.uuid(), url: authority.checkedUrl('the order', headers.location), pair, begunMs, places };
}

/** @throws RequestError `bad-request` where nothing will come of the order */
export async function continueOrder(step: Step, order: Order): Promise<Progress> {
  const answer = await step.authority.post('reading the order', order.url);
  const state = readJson(answer, 'reading the order');
  const waiting = { order, waitMs: waitMsOf(answer, step.acme.mount.clock.nowMs()) };
  switch (state.status) {
    case 'pending':
      return order.isAnswered ? waiting : prove(step, order, state);
    case 'ready': {
      const csr = await requestOf(step, order);
      const after = readJson(await step.authority.post('finalizing', state.finalize, { csr }), 'finalizing');
      return after.status === 'valid' ? { issued: await download(step, order, after) } : waiting;
    }
    case 'processing':
      return waiting;
    case 'valid':
      return { issued: await download(step, order, state) };
    default:
      throw badRequest(`the CA rejected the order: ${await whyRefused(step, state)}`);
  }
}

function authorizationsOf({ authority, certificate }: Step, state: Json): Promise<readonly Json[]> {
  const urls = listIn(state.authorizations);
  if (urls.length > certificate.wish.domains.length)
    throw badRequest('the CA requires more authorizations than the order has domains');
  return inGroups(urls, (url) => authority.read('reading an authorization', url));
}

const domainOf = (authorization: Json): string =>
  withoutWildcard(plainName(textIn(objectIn(authorization.identifier).value)));

const challengeOf = (authorization: Json): Json =>
  objectIn(listIn(authorization.challenges).find((challenge) => objectIn(challenge).type === 'dns-01'));

/** What the authority's challenges and the order itself say went wrong. */
async function whyRefused(step: Step, state: Json): Promise<string> {
  const reasons = (await authorizationsOf(step, state)).map((each) => problemText(challengeOf(each).error));
  return [...reasons, problemText(state.error)].find((reason) => reason !== '') ?? 'it gave no reason';
}

/** The challenges that are open, each with its record. The order says where records lie, never the authority. */
async function proofsOf(step: Step, order: Order, state: Json) {
  const open = (await authorizationsOf(step, state)).filter(({ status }) => status === 'pending');
  return inGroups(open, async (authorization) => {
    const [domain, name] = order.places.find(([ours]) => ours === domainOf(authorization)) ?? [];
    if (domain === undefined || name === undefined)
      throw badRequest('the CA requires an authorization for a domain that was not ordered');
    const challenge = challengeOf(authorization);
    const token = textIn(challenge.token);
    if (!/^[\w-]+$/.test(token)) throw badRequest(`the CA offers no dns-01 challenge for ${domain}`);
    const hash = createHash('sha256').update(await step.authority.keyAuthorization(token));
    return { challenge, record: { name, value: hash.digest('base64url') } };
  });
}

/** Adds the records, waits until the zone shows them, and only then has the authority look: it may look but once. */
async function prove(step: Step, order: Order, state: Json): Promise<Progress> {
  const { acme, name, certificate, settings, authority, signal } = step;
  const { view, clock } = acme.mount;
  const noted = await laid.get(view, order.id);
  const wanted = noted ?? {
    orderId: order.id,
    provider: certificate.wish.provider,
    settings,
    records: (await proofsOf(step, order, state)).map(({ record }) => record),
  };
  const add = (): Promise<boolean> =>
    lay(acme, wanted, signal, async (now) => (await certificates.get(now, name))?.order?.id === order.id);
  if (!noted || order.laidMs === undefined) {
    if (!(await add())) return { order, waitMs: 0 };
    return { order: { ...order, laidMs: clock.nowMs() }, waitMs: settings.delaySeconds * 1000 };
  }
  const missing = await missingRecord(wanted.records, settings, await configOf(acme.mount), signal);
  if (missing !== undefined) {
    if (clock.nowMs() - order.laidMs > settings.timeoutSeconds * 1000)
      throw badRequest(`${missing}, and propagation_timeout has elapsed`);
    // Another order for the same domain may have had the same record, and removed it at its end.
    await add();
    return { order, waitMs: 0 };
  }
  const unanswered = (await proofsOf(step, order, state)).filter(({ challenge }) => challenge.status === 'pending');
  await inGroups(unanswered, ({ challenge }) => authority.post('responding to a challenge', challenge.url, {}));
  return { order: { ...order, isAnswered: true }, waitMs: 0 };
}

/** The request for the certificate, as the authority takes it. */
async function requestOf({ acme: { mount }, certificate }: Step, { pair }: Order): Promise<string> {
  const { domains, keyType: type, keyBits } = certificate.wish;
  const commonName = domains.filter(({ length }) => length <= COMMON_NAME_LENGTH_MAX).slice(0, 1);
  const names = writeOtherNames({ dnsNames: domains, emails: [], addresses: [], uris: [], others: [] });
  const wanted = names ? [extensions.otherNames(names, commonName.length === 0)] : [];
  const parts = {
    subject: writeSubject({ commonName }),
    publicKey: Buffer.from(pair.publicKey, 'base64'),
    extensions: wanted,
  };
  const secret = createPrivateKey({ key: Buffer.from(pair.secret, 'base64'), format: 'der', type: 'pkcs8' });
  const signer = { type, secret, hashBits: keyBits === 384 ? 384 : 256, isPss: false };
  return (await writeRequest(parts, signer, (work, ...args) => mount.offLoop(work, ...args))).toString('base64url');
}

async function download({ acme: { mount }, certificate, authority }: Step, order: Order, state: Json): Promise<Issued> {
  const { domains, keyType } = certificate.wish;
  const { body } = await authority.post('fetching the certificate', state.certificate);
  const chain = await mount.offLoop(readingChain, decodeUtf8Lossy(body), order.pair.publicKey, domains);
  const refused = (why: string): RequestError => badRequest(`the certificate from the CA is unusable: ${why}`);
  if (typeof chain === 'string') throw refused(chain);
  const receivedMs = mount.clock.nowMs();
  if (chain.notAfterMs <= receivedMs) throw refused('it has expired');
  if (chain.notBeforeMs > receivedMs + AHEAD_MS_MAX)
    throw refused(`it is not valid until ${timeText(chain.notBeforeMs)}`);
  return { ...chain, key: order.pair.secret, keyType, domains, receivedMs };
}
