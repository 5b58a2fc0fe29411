import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { readBody } from '@coffer/http-client';
import { refuseUpgrade } from '@coffer/kernel';
import { authorizationText } from './proof.ts';
import type { ProofCheck } from './proof.ts';
import { addressOf } from './outside-addresses.ts';
import type { OutsideRules } from './outside-addresses.ts';
import { AcmeProblem } from './problem.ts';
import { connectPlain, connectSecure, reasonOf } from './stranger-connection.ts';
import type { Target } from './stranger-connection.ts';

const TIMEOUT_MS = 10_000;
const ANSWER_MAX = 512;
const REDIRECTS_MAX = 10;
const URL_LENGTH_MAX = 2000;
/** Others belong to other services of the host. */
const PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

/** A file on the web server of the name (RFC 8555, section 8.3). */
export const checkHttp: ProofCheck = async (proof, config, signal) => {
  const { value } = proof.identifier;
  const host = isIP(value) === 6 ? `[${value}]` : value;
  const start = `http://${host}/.well-known/acme-challenge/${proof.token}`;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const found = await fetched(new URL(start), config, limit);
  // What a server answered is told to nobody: it may be one that the client cannot reach himself.
  if (found.trimEnd() !== authorizationText(proof))
    throw new AcmeProblem('incorrectResponse', `${start}: the response does not match the key authorization`);
};

/**
 * Follows redirects. Only the host that was ordered may be at an internal address: a stranger's server could lead to
 * all others there.
 */
async function fetched(start: URL, config: OutsideRules, signal: AbortSignal): Promise<string> {
  const elsewhere = { ...config, allowed_internal_addresses: [] };
  let url = start;
  for (let hops = 0; hops <= REDIRECTS_MAX; hops++) {
    const isOrdered = url.hostname === start.hostname;
    const answer = await ask(url, isOrdered ? config : elsewhere, signal);
    const { statusCode: status = 0, headers } = answer;
    if (status < 300 || status > 399 || headers.location === undefined) {
      const body = await told(url, signal, readBody(answer, ANSWER_MAX));
      const got = isOrdered ? `, got ${String(status)}` : '';
      if (status !== 200) throw new AcmeProblem('incorrectResponse', `${url.href}: expected status 200${got}`);
      return Buffer.from(body).toString('utf8');
    }
    answer.destroy();
    url = redirected(url, headers.location);
  }
  throw new AcmeProblem('connection', `${start.href}: more than ${String(REDIRECTS_MAX)} redirects`);
}

/** @throws AcmeProblem */
function redirected(from: URL, location: string): URL {
  const url =
    location.length <= URL_LENGTH_MAX && URL.canParse(location, from.href) ? new URL(location, from) : undefined;
  const port = url && PORTS[url.protocol];
  // The usual port of its protocol stands in no URL.
  if (!url || port === undefined || url.port !== '')
    throw new AcmeProblem('connection', `${from.href}: redirects must use http on port 80 or https on port 443`);
  return url;
}

async function ask(url: URL, config: OutsideRules, signal: AbortSignal): Promise<IncomingMessage> {
  const address = await addressOf(hostOf(url), config, signal);
  return told(url, signal, answerOf(url, { address, port: PORTS[url.protocol] ?? 0, signal }));
}

const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');

/** Asks for a URL at an address that was judged. @throws errors of the network, and of TLS */
export function answerOf(url: URL, target: Target): Promise<IncomingMessage> {
  const host = hostOf(url);
  return new Promise((resolve, reject) => {
    const sent = request({
      path: url.pathname + url.search,
      headers: { host: url.host, 'user-agent': 'coffer (ACME)', connection: 'close' },
      signal: target.signal,
      createConnection: () =>
        url.protocol === 'https:'
          ? connectSecure(target, isIP(host) === 0 ? host : '', ['http/1.1'])
          : connectPlain(target),
    });
    refuseUpgrade(sent).on('response', resolve).on('error', reject).end();
  });
}

/** Says at which address something went wrong. */
async function told<T>(url: URL, signal: AbortSignal, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw new AcmeProblem('connection', `${url.href}: ${reasonOf(error, signal)}`, { cause: error });
  }
}
