import { ConnectionError, parseExactJson } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import type { AuditEntry } from './audit-entry.ts';
import { LoggedParameters } from './logged-parameters.ts';
import type { Data } from './objects.ts';

/** What Coffer's checks of parameters make of a request. */
export interface ParameterVerdict {
  /** The mount and the pattern of the path. */
  readonly route: string;
  readonly rejected: readonly string[];
  readonly unknown: readonly string[];
  /** The fields whose values were not checked. */
  readonly hidden: readonly string[];
}

/** A result of `sys/import-evaluate`. */
export interface Evaluation {
  readonly decision: 'allow' | 'deny' | 'unknown';
  /** With `unknown`: the policies grant the request once these are met. */
  readonly conditions?: readonly ('mfa' | 'approval')[];
  readonly reason: string;
  readonly route: 'served' | 'no-mount' | 'no-path' | 'no-operation';
  /** Undefined if there was nothing to check. */
  readonly parameters?: ParameterVerdict | undefined;
}

type Evaluated = readonly [AuditEntry, Evaluation];

/** Most requests of a log are repeats. */
const CACHED_MAX = 20_000;
/** Below the server's limits for the paths of one call, and for the strings of a JSON body. */
const CALL_CHARACTERS_MAX = 100_000;

const requestOf = (entry: AuditEntry, withValues: boolean, check?: Data): string =>
  JSON.stringify({
    path: entry.path,
    operation: entry.operation,
    policies: entry.policies,
    entity_id: entry.entityId,
    display_name: entry.entityId === '' ? undefined : entry.displayName,
    token_namespace: entry.tokenNamespace,
    client_address: entry.address,
    wrap_ttl: entry.wrapTtlSeconds,
    parameters: withValues ? entry.parameters : {},
    hidden_parameters: [...entry.hashedParameters, ...(withValues ? [] : Object.keys(entry.parameters))],
    check,
  });

const TOO_LARGE: Evaluation = { decision: 'unknown', reason: 'the request is too large to evaluate', route: 'served' };
const NOT_CHECKED: ParameterVerdict = {
  route: '',
  rejected: [],
  unknown: ['the parameters were not checked: the request is too large, or the server is older than the CLI'],
  hidden: [],
};
const PATH_LENGTH_MAX = 4000;
/** Below the server's limit for the length of a JSON array. */
const PARAMETERS_MAX = 5000;

/** Has Coffer evaluate requests. */
export class Evaluations {
  readonly #client: ApiClient;
  readonly #cache = new Map<string, Evaluation>();
  readonly #parameters = new LoggedParameters();

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** @throws ApiError, ConnectionError */
  async of(entries: readonly AuditEntry[]): Promise<readonly Evaluated[]> {
    if (this.#cache.size > CACHED_MAX) this.#cache.clear();
    for (const entry of entries) this.#parameters.learn(entry);
    // Values may be secrets, and few policies and checks look at them: they are sent only where one of these asks.
    const checks = new Map(entries.map((entry) => [entry, this.#parameters.checkOf(entry)]));
    const first = await this.#evaluate(entries.map((entry) => [entry, requestOf(entry, false, checks.get(entry))]));
    const open = first.filter(([, { decision, conditions }]) => decision === 'unknown' && !conditions?.length);
    const decided = new Map(await this.#evaluate(open.map(([entry]) => [entry, requestOf(entry, true)])));
    const checked = new Map(await this.#evaluate(first.flatMap((evaluated) => this.#withCheckedValues(evaluated))));
    return first.map(([entry, evaluation]) => {
      const parameters = checks.get(entry) && ((checked.get(entry) ?? evaluation).parameters ?? NOT_CHECKED);
      return [entry, { ...(decided.get(entry) ?? evaluation), parameters }];
    });
  }

  /** @returns the request again, if the log has values in plain text that the checks have missed */
  #withCheckedValues([entry, { parameters }]: Evaluated): (readonly [AuditEntry, string])[] {
    const isPlain = (name: string): boolean =>
      Object.hasOwn(entry.parameters, name) || Object.hasOwn(entry.query, name);
    const shown = parameters?.hidden.filter(isPlain) ?? [];
    return shown.length === 0 ? [] : [[entry, requestOf(entry, false, this.#parameters.checkOf(entry, shown))]];
  }

  async #evaluate(requests: readonly (readonly [AuditEntry, string])[]): Promise<readonly Evaluated[]> {
    let call = new Set<string>();
    let length = 0;
    for (const [{ path, parameters, hashedParameters }, request] of requests) {
      if (hashedParameters.length + Object.keys(parameters).length > PARAMETERS_MAX) continue;
      if (this.#cache.has(request) || call.has(request)) continue;
      if (request.length > CALL_CHARACTERS_MAX || path.length > PATH_LENGTH_MAX) continue;
      if (length + request.length > CALL_CHARACTERS_MAX) {
        await this.#send([...call]);
        [call, length] = [new Set(), 0];
      }
      call.add(request);
      length += request.length;
    }
    if (call.size > 0) await this.#send([...call]);
    return requests.map(([entry, request]) => [entry, this.#cache.get(request) ?? TOO_LARGE]);
  }

  async #send(requests: readonly string[]): Promise<void> {
    const body = { requests: requests.map((request) => parseExactJson(request)) };
    const response = await this.#client.send({ method: 'POST', path: 'sys/import-evaluate', body });
    const results = (response?.data?.results ?? []) as readonly Evaluation[];
    for (const [index, request] of requests.entries()) {
      const result = results[index];
      if (!result) throw new ConnectionError('the response of sys/import-evaluate is incomplete');
      this.#cache.set(request, result);
    }
  }
}
