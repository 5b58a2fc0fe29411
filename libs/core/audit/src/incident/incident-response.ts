import type { LeaseManager, NamespaceTree, Subrequest, TokenStore } from '@coffer/core-api';
import { inParallel } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { targetsOf } from './exposed-targets.ts';
import type { ReadRole, ReadSecret, TargetsDeps } from './exposed-targets.ts';
import { exposureOf, markExposed, pruneMarks } from './exposure-marks.ts';
import { timeOf, tokenRow } from './incident-report.ts';
import type { Findings, LeaseRow, Result, Revocation, RoleRow, SecretRow } from './incident-report.ts';
import type { FoundLease, Investigation } from './investigation.ts';
import type { FamilyToken } from './token-family.ts';

export interface ResponseDeps extends TargetsDeps {
  readonly tokens: Pick<TokenStore, 'bySaltedId'>;
  readonly leases: Pick<LeaseManager, 'get'>;
  readonly namespaces: Pick<NamespaceTree, 'byId' | 'refuseClosed'>;
  readonly clock: Clock;
  readonly log: Log;
}

/** What to do. Revocations and rotations are requests of the caller: its policies must allow each. */
export interface Actions {
  readonly revoke: boolean;
  readonly rotate: boolean;
  readonly mark: boolean;
  readonly subrequest: Subrequest;
}

/** Tokens may be created while others are revoked: the logs are searched again after each round. */
const ROUNDS_MAX = 3;
const ROUND_SEARCH_MS = 10_000;

/** Acts on what an investigation found. Without actions it is the preview. One failure does not stop the rest. */
export class IncidentResponse {
  readonly #deps: ResponseDeps;
  readonly #investigation: Investigation;
  readonly #actions: Actions | undefined;
  readonly #revocations = new Map<FamilyToken, Revocation>();
  /** Leases that existed before their tokens were revoked. */
  readonly #activeLeases = new Set<string>();

  constructor(deps: ResponseDeps, investigation: Investigation, actions?: Actions) {
    this.#deps = deps;
    this.#investigation = investigation;
    this.#actions = actions;
  }

  /** Tokens come first, so that none of them can read what is rotated. */
  async run(): Promise<Findings> {
    const { family, leases, accesses, scope } = this.#investigation;
    if (this.#actions?.revoke) await this.#revokeTokens(this.#actions.subrequest);
    const { secrets, roles } = await targetsOf(this.#deps, accesses.values(), scope.namespace);
    const secretRows = await rowsOf(secrets, (secret) => this.#secretRow(secret));
    const roleRows = await rowsOf(roles, (role) => this.#roleRow(role));
    const leaseRows = await rowsOf(leases.values(), (lease) => this.#leaseRow(lease));
    if (this.#actions?.mark) await this.#prune(secrets);
    const nowMs = this.#deps.clock.nowMs();
    return {
      tokens: family.tokens.map((token) => tokenRow(token, this.#stateOf(token), nowMs)),
      leases: sorted(leaseRows, (row) => row.namespace + row.lease_id),
      static_roles: sorted(roleRows, (row) => row.namespace + row.path),
      secrets: sorted(secretRows, (row) => row.namespace + row.path),
    };
  }

  #stateOf(token: FamilyToken): Revocation {
    const isValid = this.#investigation.family.isValid(token);
    const tried = this.#revocations.get(token);
    // A token whose own revocation failed may have gone with its parent.
    if (tried) return isValid ? tried : { status: 'revoked' };
    if (isValid) return { status: 'active' };
    return { status: token.type !== 'batch' && this.#investigation.outsiders.has(token) ? 'unknown' : 'inactive' };
  }

  async #revokeTokens(subrequest: Subrequest): Promise<void> {
    const { family, leases } = this.#investigation;
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const waiting = family.tokens.filter((token) => family.isValid(token) && !this.#revocations.has(token));
      if (waiting.length === 0 && round > 0) return;
      for (const { namespace, id } of leases.values())
        if (await this.#deps.leases.get(namespace, id)) this.#activeLeases.add(id);
      await inParallel(waiting, async (token) => {
        const { stored } = token;
        const result = await attempt('revoked', async () => {
          if (!stored || !(await this.#deps.tokens.bySaltedId(stored.saltedId))) return;
          const { namespace, accessor } = stored;
          await subrequest({ namespace, path: 'auth/token/revoke-accessor' }, { accessor });
        });
        this.#revocations.set(token, result);
      });
      await this.#investigation.run(ROUND_SEARCH_MS);
    }
  }

  async #leaseRow({ namespace, id, token }: FoundLease): Promise<LeaseRow> {
    const row = { namespace: namespace.path, lease_id: id, token_label: token.label };
    if (!(await this.#deps.leases.get(namespace, id)))
      return { ...row, status: this.#activeLeases.has(id) ? 'revoked' : 'inactive' };
    if (!this.#actions?.revoke) return { ...row, status: 'active' };
    const { subrequest } = this.#actions;
    const revoke = (): Promise<void> =>
      subrequest({ namespace, path: 'sys/leases/revoke' }, { lease_id: id, sync: true });
    return { ...row, ...(await attempt('revoked', revoke)) };
  }

  async #roleRow({ namespace, path, rotatePath, readMs }: ReadRole): Promise<RoleRow> {
    const row = { namespace: namespace.path, path, read_time: timeOf(readMs) };
    if (rotatePath === undefined) return { ...row, status: 'manual' };
    if (!this.#actions?.rotate) return { ...row, status: 'pending' };
    const { subrequest } = this.#actions;
    return { ...row, ...(await attempt('rotated', () => subrequest({ namespace, path: rotatePath }, {}))) };
  }

  async #secretRow({ mount, tree, name, access }: ReadSecret): Promise<SecretRow> {
    const { entry, context, unavailable } = mount;
    const path = mount.prefix + name;
    const row = { namespace: entry.namespace.path, path, read_time: timeOf(access.readMs) };
    if (unavailable !== undefined) return { ...row, status: 'failed', error: unavailable };
    let status = await exposureOf(tree, context.view, name, access);
    if (status !== 'pending' || !this.#actions?.mark) return { ...row, status };
    const result = await attempt('exposed', async () => {
      await this.#deps.namespaces.refuseClosed({ namespace: entry.namespace, path });
      status = await context.transact((view) => markExposed(tree, view, name, access, this.#deps.clock.nowMs()));
    });
    return { ...row, ...(result.status === 'failed' ? result : { status }) };
  }

  /** Keeps listing cheap. A failure must not cost the report of what was done. */
  async #prune(secrets: readonly ReadSecret[]): Promise<void> {
    for (const [mount, tree] of new Map(secrets.map(({ mount, tree }) => [mount, tree])))
      await pruneMarks(tree, mount).catch((error: unknown) => {
        this.#deps.log.warn('failed to delete outdated exposure marks', { path: mount.prefix, error });
      });
  }
}

async function attempt<Status extends string>(status: Status, work: () => Promise<void>): Promise<Result<Status>> {
  try {
    await work();
    return { status };
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return { status: 'failed', error: error.message || error.code };
  }
}

async function rowsOf<T, Row>(items: Iterable<T>, rowOf: (item: T) => Promise<Row>): Promise<Row[]> {
  const rows: Row[] = [];
  await inParallel(items, async (item) => void rows.push(await rowOf(item)));
  return rows;
}

const sorted = <Row>(rows: Row[], keyOf: (row: Row) => string): readonly Row[] =>
  rows.sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
