import { clientNetwork } from '@coffer/kernel';
import { collection, defineTask } from '@coffer/sdk';
import type { MountContext, ReadableView, StorageView } from '@coffer/sdk';
import type { Pki } from '../pki.ts';
import { configInEffect } from './acme-config.ts';
import { checkDns } from './dns-challenge.ts';
import type { AccountExchange } from './exchange.ts';
import { checkHttp } from './http-challenge.ts';
import { authorizations } from './orders.ts';
import type { Authorization, Challenge, ChallengeType } from './orders.ts';
import { AcmeProblem, describeProblem, malformed } from './problem.ts';
import type { ProofCheck } from './proof.ts';
import { checkTls } from './tls-challenge.ts';

const CHECKS: Readonly<Record<ChallengeType, ProofCheck>> = {
  'http-01': checkHttp,
  'dns-01': checkDns,
  'tls-alpn-01': checkTls,
};

/** A proof that is to be looked at. */
interface Validation {
  readonly accountId: string;
  readonly type: ChallengeType;
  /** What the client has to show, beside the token. */
  readonly thumbprint: string;
  readonly attempts: number;
  /** In wall-clock milliseconds. */
  readonly dueMs: number;
}

/** By the client's network and the authorization. */
const validations = collection<Validation>('acme/validation/');

/** Proofs of one network that wait. */
const WAITING_MAX = 1000;
/** Proofs of one network that are looked at side by side: the next ones follow when all of them have ended. */
const AT_ONCE = 10;
/** Networks whose proofs are looked at side by side. Each holds some sockets, and a slow server holds them for 10 s. */
const NETWORKS_AT_ONCE = 64;
const ATTEMPTS_MAX = 6;
/** Longer after each attempt. */
const PAUSE_MS = 5000;

/** Has a proof looked at, or looked at again. @returns the challenge as it is then. @throws AcmeProblem */
export async function accept(
  { pki, context, key, signer }: AccountExchange,
  authorizationId: string,
  authorization: Authorization,
  challenge: Challenge,
): Promise<Challenge> {
  const { view, nowMs, request } = context;
  // Clients ask twice where an answer was lost.
  if (challenge.status === 'valid') return challenge;
  const { status, expiresMs, challenges } = authorization;
  if (status !== 'pending' || expiresMs <= nowMs)
    throw malformed(`cannot accept already validated authorization ${authorizationId} (${status})`);
  if (challenges.some((one) => one.type !== challenge.type && one.status !== 'pending'))
    throw malformed('only a single challenge within an authorization can be accepted');
  const network = clientNetwork(request.connection.remoteAddress);
  if (challenge.status === 'processing') {
    await hasten(pki.mount, view, `${network}/${authorizationId}`, nowMs);
    return challenge;
  }
  if ((await validations.list(view, `${network}/`, { limit: WAITING_MAX })).length === WAITING_MAX)
    throw new AcmeProblem('rateLimited', 'too many pending challenges from this IP address', { retryAfterSeconds: 60 });
  const accepted: Challenge = { ...challenge, status: 'processing' };
  authorizations.put(view, `${signer.id}/${authorizationId}`, withChallenge(authorization, accepted));
  const { type } = challenge;
  const { thumbprint } = key;
  validations.put(view, `${network}/${authorizationId}`, {
    accountId: signer.id,
    type,
    thumbprint,
    attempts: 0,
    dueMs: nowMs,
  });
  await validating.at(pki.mount, view, network, nowMs);
  return accepted;
}

/** The client has mended something: the next attempt need not wait. */
async function hasten(mount: MountContext, view: StorageView, name: string, nowMs: number): Promise<void> {
  const waiting = await validations.get(view, name);
  if (!waiting || waiting.dueMs <= nowMs) return;
  validations.put(view, name, { ...waiting, dueMs: nowMs });
  await validating.at(mount, view, name.slice(0, name.lastIndexOf('/')), nowMs);
}

const withChallenge = (authorization: Authorization, changed: Challenge): Authorization => ({
  ...authorization,
  challenges: authorization.challenges.map((one) => (one.type === changed.type ? changed : one)),
});

/**
 * Looks at what clients have laid out, on the active node. Each network has one task, whatever accounts it has: a flood
 * of slow servers delays the proofs of who sent it.
 */
export const validating = defineTask('acme-validation', {
  work: 'validation',
  atOnce: NETWORKS_AT_ONCE,
  async run(pki: Pki, network: string, { signal }): Promise<void> {
    const { mount } = pki;
    const { view, clock } = mount;
    const due = (await waitingOf(view, network)).filter(({ is }) => is.dueMs <= clock.nowMs()).slice(0, AT_ONCE);
    const looked = await Promise.all(due.map(async (each) => ({ ...each, outcome: await look(pki, each, signal) })));
    await mount.transact(async (written) => {
      for (const each of looked) await settle(written, network, each, clock.nowMs());
      const left = (await waitingOf(written, network)).map(({ is }) => is.dueMs);
      if (left.length > 0) await validating.at(mount, written, network, Math.min(...left));
    });
  },
});

interface Waiting {
  readonly authorizationId: string;
  readonly is: Validation;
}

async function waitingOf(view: ReadableView, network: string): Promise<readonly Waiting[]> {
  const ids = await validations.list(view, `${network}/`);
  const found = await Promise.all(ids.map(async (id) => ({ id, is: await validations.get(view, `${network}/${id}`) })));
  return found.flatMap(({ id, is }) => (is ? [{ authorizationId: id, is }] : []));
}

/** What came of a look: a proof that is right, one that is not, or one that nobody needs any more. */
type Outcome = 'proven' | 'needless' | AcmeProblem;

async function look(pki: Pki, { authorizationId, is }: Waiting, signal: AbortSignal): Promise<Outcome> {
  const { view, log } = pki.mount;
  const authorization = await authorizations.get(view, `${is.accountId}/${authorizationId}`);
  const token = authorization?.challenges.find(({ type }) => type === is.type)?.token;
  if (authorization?.status !== 'pending' || token === undefined) return 'needless';
  try {
    const proof = { identifier: authorization.identifier, token, thumbprint: is.thumbprint };
    await CHECKS[is.type](proof, await configInEffect(pki.mount), signal);
    return 'proven';
  } catch (error) {
    if (error instanceof AcmeProblem) {
      log.debug('ACME challenge validation failed', { type: is.type, error });
      return error;
    }
    log.warn('internal error while validating an ACME challenge', { error });
    return new AcmeProblem('serverInternal', 'internal error while validating the challenge', { cause: error });
  }
}

async function settle(
  view: StorageView,
  network: string,
  { authorizationId, is, outcome }: Waiting & { readonly outcome: Outcome },
  nowMs: number,
): Promise<void> {
  const name = `${network}/${authorizationId}`;
  const attempts = is.attempts + 1;
  const problem = outcome instanceof AcmeProblem ? outcome : undefined;
  const isLast = !problem || problem.details.isFinal === true || attempts >= ATTEMPTS_MAX;
  if (isLast) validations.delete(view, name);
  else validations.put(view, name, { ...is, attempts, dueMs: nowMs + attempts * PAUSE_MS });
  const authorization = await authorizations.get(view, `${is.accountId}/${authorizationId}`);
  const challenge = authorization?.challenges.find(({ type }) => type === is.type);
  if (outcome === 'needless' || authorization?.status !== 'pending' || !challenge) return;
  const { type, token } = challenge;
  const status = problem ? ('invalid' as const) : ('valid' as const);
  const seen = problem ? { error: describeProblem(problem) } : { validatedMs: nowMs };
  authorizations.put(view, `${is.accountId}/${authorizationId}`, {
    ...withChallenge(authorization, { type, token, status: isLast ? status : 'processing', ...seen }),
    ...(isLast ? { status } : {}),
  });
}
