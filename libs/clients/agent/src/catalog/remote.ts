import { text } from 'node:stream/consumers';
import { ConnectionError, openRequest } from '@coffer/api-client';
import { needsVerifiedTls, readFailureOf, readTextFile } from '@coffer/kernel';
import type { ClientSettings } from '@coffer/api-client';
import { MissingSecret } from '../secrets/query.ts';
import type { AgentWorld } from '../world.ts';

export type Program = 'Consul' | 'Nomad';
type Environment = AgentWorld['env'];

/** How long a blocking query is held. Both programs add up to a sixteenth. */
export const WAIT_SECONDS = 60;

export interface RemoteAnswer {
  /** JSON; `null` where there is no such thing. */
  readonly body: string;
  /** Undefined where the place has no blocking queries. */
  readonly index: number | undefined;
}

const isOn = (setting = ''): boolean => /^(1|t|true)$/i.test(setting);
const isOff = (setting = ''): boolean => /^(0|f|false)$/i.test(setting);

/** Made of the program's own variables alone: nothing that is meant for Coffer goes there. */
function settingsOf(program: Program, env: Environment): ClientSettings {
  const own = (name: string): string | undefined => env[`${program.toUpperCase()}_${name}`] || undefined;
  const isConsul = program === 'Consul';
  const given = isConsul ? (own('HTTP_ADDR') ?? '127.0.0.1:8500') : (own('ADDR') ?? '127.0.0.1:4646');
  const address = given.includes('://') ? given : `http://${given}`;
  return {
    address: isOn(own('HTTP_SSL')) ? address.replace(/^http:/, 'https:') : address,
    caCertFile: own('CACERT'),
    caPath: own('CAPATH'),
    clientCertFile: own('CLIENT_CERT'),
    clientKeyFile: own('CLIENT_KEY'),
    tlsServerName: own('TLS_SERVER_NAME'),
    skipVerify: isConsul ? isOff(own('HTTP_SSL_VERIFY')) : isOn(own('SKIP_VERIFY')),
    timeoutMs: WAIT_SECONDS * 1500,
    retriesMax: 0,
  };
}

function tokenIn(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new ConnectionError(`${file} cannot be read: ${readFailureOf(error)}`);
  }
}

function headersOf(program: Program, env: Environment): Record<string, string> {
  const { CONSUL_HTTP_TOKEN_FILE: file, CONSUL_HTTP_TOKEN, CONSUL_TOKEN, NOMAD_TOKEN } = env;
  const given = program === 'Nomad' ? NOMAD_TOKEN : file ? tokenIn(file) : CONSUL_HTTP_TOKEN || CONSUL_TOKEN;
  const token = given?.trim() ?? '';
  if (/[^ -~]/.test(token)) throw new ConnectionError(`expected the ${program} token to be a single line of ASCII`);
  const login = env[`${program.toUpperCase()}_HTTP_AUTH`];
  return {
    ...(token ? { [`X-${program}-Token`]: token } : {}),
    ...(login ? { Authorization: `Basic ${Buffer.from(login).toString('base64')}` } : {}),
  };
}

/** @throws ConnectionError if credentials would go to another host in plaintext, although no variable says so */
function requireStatedScheme(program: Program, env: Environment, url: URL): void {
  const variable = program === 'Consul' ? 'CONSUL_HTTP_ADDR' : 'NOMAD_ADDR';
  const isStated = env[variable]?.includes('://') || env[`${program.toUpperCase()}_HTTP_SSL`];
  if (isStated || !needsVerifiedTls(url.hostname)) return;
  throw new ConnectionError(
    `the ${program} credentials would go to another host in plaintext: begin ${variable} with https://, or with http:// to accept that`,
  );
}

function urlOf(program: Program, { address }: ClientSettings, path: string): URL {
  const base = address.startsWith('unix://') ? 'http://localhost' : address.replace(/\/+$/, '');
  // Errors name the URL, so it must hold no password.
  if (!/^https?:\/\/[^@]+$/.test(base) || !URL.canParse(base))
    throw new ConnectionError(`expected the ${program} address to use http, https or unix, without a username`);
  return new URL(`${base}/v1/${path.split('/').map(encodeURIComponent).join('/')}`);
}

/** One GET. @throws ConnectionError, MissingSecret for a refusal; system errors for a file of the token or of TLS */
export async function askRemote(
  program: Program,
  env: Environment,
  request: { path: string; parameters: Environment; signal: AbortSignal | undefined },
): Promise<RemoteAnswer> {
  const settings = settingsOf(program, env);
  const url = urlOf(program, settings, request.path);
  const usual =
    program === 'Consul'
      ? { ns: env.CONSUL_NAMESPACE, partition: env.CONSUL_PARTITION }
      : { namespace: env.NOMAD_NAMESPACE, region: env.NOMAD_REGION };
  for (const [name, value] of [...Object.entries(usual), ...Object.entries(request.parameters)])
    if (value) url.searchParams.set(name, value);
  const headers = headersOf(program, env);
  if (Object.keys(headers).length > 0) requireStatedScheme(program, env, url);
  const { signal } = request;
  const answer = await openRequest(settings, url, { method: 'GET', headers, body: Buffer.alloc(0), signal });
  const body = await text(answer).catch((cause: unknown) => {
    throw new ConnectionError(`the response from ${program} was interrupted`, { cause });
  });
  const header = String(answer.headers[`x-${program.toLowerCase()}-index`]);
  const index = /^\d+$/.test(header) ? Number(header) : undefined;
  // A 404 without an index is that of another server, and must not empty a file.
  if (answer.statusCode === 404 && index !== undefined) return { body: 'null', index };
  if (answer.statusCode === 200) return { body, index };
  throw new MissingSecret(`${program} responded with ${String(answer.statusCode)}: ${body.slice(0, 200).trim()}`);
}
