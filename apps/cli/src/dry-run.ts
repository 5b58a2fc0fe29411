import { ApiClient } from '@coffer/api-client';
import type { ApiRequest, RawAnswer } from '@coffer/api-client';
import { CommandError } from './command-error.ts';
import { shortJson } from '@coffer/go-encodings';

/** Instead of sending: what would be sent. */
export class DryRun extends Error {
  override readonly name = 'DryRun';
  readonly text: string;

  constructor(text: string) {
    super('dry run');
    this.text = text;
  }
}

/** A client for `-output-curl-string` and `-output-policy`. */
export class DryClient extends ApiClient {
  readonly #kind: 'curl' | 'policy';
  readonly #program: string;

  constructor(inner: ApiClient, kind: 'curl' | 'policy', program: string) {
    super(inner.settings);
    this.#kind = kind;
    this.#program = program;
  }

  override async sendRaw(request: ApiRequest): Promise<RawAnswer> {
    throw new DryRun(this.#kind === 'curl' ? this.#curl(request) : await policyFor(request));
  }

  #curl(request: ApiRequest): string {
    const { settings } = this;
    const { address } = settings;
    const parts = ['curl'];
    if (settings.skipVerify) parts.push('--insecure');
    if (request.method !== 'GET') parts.push(`-X ${request.method}`);
    for (const [option, file] of [
      ['--cacert', settings.caCertFile ?? (settings.caCertPem ? 'passed-in-memory' : undefined)],
      ['--capath', settings.caPath],
      ['--cert', settings.clientCertFile],
      ['--key', settings.clientKeyFile],
      ['--unix-socket', address.startsWith('unix://') ? address.slice('unix://'.length) : undefined],
      ['--output', request.answerFile],
    ] as const)
      if (file) parts.push(`${option} ${inSingleQuotes(file)}`);
    const { namespace } = this.settings;
    // `headers` has the namespace as bytes.
    const headers = { ...this.headers(request), ...(namespace ? { 'X-Vault-Namespace': namespace } : {}) };
    for (const [name, value] of Object.entries(headers))
      for (const item of typeof value === 'string' ? [value] : value)
        parts.push(`-H ${name === 'X-Vault-Token' ? this.#tokenHeader() : inQuotes(headerLine(name, item))}`);
    if (request.body !== undefined) parts.push(`-d ${inSingleQuotes(shortJson(request.body))}`);
    if (request.bodyFile !== undefined) parts.push(`--data-binary ${inSingleQuotes(`@${request.bodyFile}`)}`);
    parts.push(inQuotes(this.url(request)));
    return parts.join(' ');
  }

  /** The one text that the shell is to look into: so the token is on no screen and in no history. */
  #tokenHeader(): string {
    return `"X-Vault-Token: $(${this.#program} print token)"`;
  }
}

/** One word for a shell, which looks for nothing in it. */
const inSingleQuotes = (text: string): string => `'${text.replaceAll("'", `'"'"'`)}'`;

/** The same in double quotes, as Vault's clients print it, where a shell finds nothing in them. */
const inQuotes = (text: string): string => (/[$`"\\!]/.test(text) ? inSingleQuotes(text) : `"${text}"`);

/** curl takes `Name:` for "send none", and `Name;` for an empty one. */
const headerLine = (name: string, value: string): string =>
  value.trim() === '' ? `${canonical(name)};` : `${canonical(name)}: ${value}`;

/** As Go writes the name of a header: "X-Vault-Mfa". */
const canonical = (name: string): string =>
  name.toLowerCase().replaceAll(/(^|-)[a-z]/g, (start) => start.toUpperCase());

/** Paths whose policies need sudo, as far as they can be told without asking the server. */
const SUDO = [
  /^auth\/token\/accessors$/,
  /^pki\/root(\/sign-self-issued)?$/,
  /^sys\/audit(\/.+)?$/,
  /^sys\/auth\/.+$/,
  /^sys\/config\/(auditing\/request-headers(\/.+)?|cors|ui\/headers(\/.+)?)$/,
  /^sys\/internal\/inspect\/(request$|router\/.+)/,
  /^sys\/leases(\/lookup(\/.+)?|\/revoke-(force|prefix)\/.+)?$/,
  /^sys\/plugins\/catalog\/[^/]+(\/[^/]+)?$/,
  /^sys\/plugins\/runtimes\/catalog(\/[^/]+\/[^/]+)?$/,
  /^sys\/raw(\/.+)?$/,
  /^sys\/remount$/,
  /^sys\/revoke-(force|prefix)\/.+$/,
  /^sys\/rotate(\/keyring|\/root)?$/,
];

/** @throws CommandError for a path that a policy cannot name without naming others */
async function policyFor(request: ApiRequest): Promise<string> {
  const { hclText } = await import('@coffer/config');
  const path = request.path.replace(/^\/+/, '').replace(/\/+$/, '');
  if (/\*$|(^|\/)\+(\/|$)|\{\{/.test(path))
    throw new CommandError(
      `no policy can match only "${path}": a trailing "*", a "+" segment and "{{" would match other paths`,
      1,
    );
  const listing = request.query?.list === 'true' || request.method === 'LIST';
  const capabilities = listing
    ? ['list']
    : (
        {
          GET: ['read'],
          HEAD: ['read'],
          DELETE: ['delete'],
          PATCH: ['patch'],
          PUT: ['create', 'update'],
          POST: ['create', 'update'],
          LIST: ['list'],
          SCAN: ['scan'],
        } as const
      )[request.method];
  const all = SUDO.some((pattern) => pattern.test(path)) ? [...capabilities, 'sudo'] : capabilities;
  return `path ${hclText(path)} {\n  capabilities = [${all.map((name) => `"${name}"`).join(', ')}]\n}`;
}
