import type {
  CoreRequestContext,
  LeaseManager,
  Router,
  SecretRotations,
  SecretsSync,
  SessionTermination,
  Subrequest,
  TokenLineage,
  TokenStore,
} from '@coffer/core-api';
import { inParallel, loopShare } from '@coffer/kernel';
import { attempt } from './attempt.ts';
import { targetsOf } from './exposed-targets.ts';
import type { ReadRole, ReadSecret } from './exposed-targets.ts';
import type { ExposureMarks } from './exposure-marks.ts';
import { timeOf, tokenRow } from './incident-report.ts';
import type { CredentialRow, Findings, LeaseRow, Result, RoleRow, SecretRow, TokenState } from './incident-report.ts';
import type { FoundLease, Investigation } from './investigation.ts';
import type { FoundCredential } from './issued-credentials.ts';
import type { OpenSessions } from './open-sessions.ts';
import { rotateLeakedRole, rotationFor, servedPasswordsOf } from './role-rotation.ts';
import { LeakedRotations } from './secret-rotation.ts';
import { copyFinder } from './synced-copies.ts';
import type { FindCopies } from './synced-copies.ts';
import type { FamilyToken } from './token-family.ts';
import type { TokenRevoker } from './token-revoker.ts';

export interface ResponseDeps {
  readonly tokens: Pick<TokenStore, 'lookup'> & Pick<TokenLineage, 'isEntityRevoked'>;
  readonly leases: Pick<LeaseManager, 'get' | 'revocationWarning'> & SessionTermination;
  readonly router: Router;
  readonly sessions: OpenSessions;
  readonly marks: ExposureMarks;
  readonly revoker: TokenRevoker;
  readonly sync: () => SecretsSync;
  readonly secretRotations: () => SecretRotations;
  readonly context: CoreRequestContext;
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
const BATCH_TOKEN = /^(hv)?b\./;

/** Acts on what an investigation found. Without actions it is the preview. One failure does not stop the rest. */
export class IncidentResponse {
  readonly #deps: ResponseDeps;
  readonly #investigation: Investigation;
  readonly #actions: Actions | undefined;
  readonly #revocations = new Map<FoundCredential, Result<'revoked'>>();
  /** Leases that existed before their tokens were revoked. */
  readonly #activeLeases: Set<string>;

  constructor(deps: ResponseDeps, investigation: Investigation, actions?: Actions) {
    this.#deps = deps;
    this.#investigation = investigation;
    this.#actions = actions;
    this.#activeLeases = new Set(actions?.revoke ? investigation.subject.leases.map(({ id }) => id) : []);
  }

  /** Tokens and credentials come first, so that none of them can read what is rotated. */
  async run(): Promise<Findings> {
    const { family, leases, credentials } = this.#investigation;
    if (this.#actions?.revoke) await this.#revokeAll(this.#actions.subrequest);
    const { secrets, roles, unhandled } = await targetsOf(this.#investigation);
    const findCopies = copyFinder(this.#deps.sync(), this.#deps.context, this.#investigation);
    const leakedRotations = new LeakedRotations(this.#deps.secretRotations(), this.#investigation);
    const secretRows = await rowsOf(secrets, async (secret) =>
      this.#withRotation(await this.#secretRow(secret, findCopies), secret, leakedRotations),
    );
    const roleRows = await rowsOf(roles, (role) => this.#roleRow(role, findCopies));
    const leaseRows = await rowsOf(leases.values(), (lease) => this.#leaseRow(lease));
    await this.#deps.sessions.checkLeases(this.#deps.router);
    const credentialRows = await rowsOf(credentials.values(), (credential) => this.#credentialRow(credential));
    return {
      tokens: await rowsOf(family.tokens, async (token) => tokenRow(token, await this.#stateOf(token))),
      leases: sorted(leaseRows, (row) => row.namespace + row.lease_id),
      credentials: sorted(credentialRows, (row) => row.namespace + row.path + row.issue_time),
      static_roles: sorted(roleRows, (row) => row.namespace + row.path),
      secrets: sorted(secretRows, (row) => row.namespace + row.path),
      unhandled: sorted([...unhandled], (row) => `${row.namespace.path}${row.path} ${row.access.operation}`),
    };
  }

  async #stateOf(token: FamilyToken): Promise<TokenState> {
    const { subject, family, outsiders } = this.#investigation;
    const isSubject = subject.type === 'token' && token === family.tokens[0];
    // The text of a batch token says more than the log does.
    if (isSubject && !subject.own && BATCH_TOKEN.test(subject.value.reveal()))
      return { status: (await this.#deps.tokens.lookup(subject.value)) ? 'unknown' : 'inactive' };
    const party = subject.entityIds.find((id) => id === token.entityId || id === token.actorId);
    // An agent's JWT is revoked with either entity, if it tells when it was issued.
    if (token.agentId && party && token.issuedMs) {
      if ((await this.#deps.revoker.stateOf(token)).status === 'inactive') return { status: 'inactive' };
      if (!(await this.#deps.tokens.isEntityRevoked(party, token.issuedMs))) return { status: 'active' };
      return { status: this.#actions?.revoke ? 'revoked' : 'inactive' };
    }
    const dependsOn = token.type === 'batch' && token.hasParent ? token.parent : undefined;
    return outsiders.has(dependsOn ?? token) ? { status: 'unknown' } : this.#deps.revoker.stateOf(token);
  }

  async #revokeAll(subrequest: Subrequest): Promise<void> {
    const { family, leases, credentials } = this.#investigation;
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const tokens = await activeOf(family.tokens, (token) => this.#stateOf(token));
      const issued = await activeOf([...credentials.values()], (credential) => this.#credentialRow(credential));
      if (tokens.length + issued.length === 0 && round > 0) return;
      await inParallel(leases.values(), ({ namespace, id }) => this.#deps.leases.markLease(namespace, id));
      for (const { namespace, id } of leases.values())
        if (await this.#deps.leases.get(namespace, id)) this.#activeLeases.add(id);
      await inParallel(tokens, (token) => this.#deps.revoker.revoke(token, subrequest));
      await inParallel(issued, async (credential) => {
        const { data, ...target } = credentials.revocationOf(credential);
        this.#revocations.set(credential, await attempt('revoked', () => subrequest(target, data)));
      });
      await this.#investigation.run(ROUND_SEARCH_MS);
    }
  }

  async #credentialRow(credential: FoundCredential): Promise<CredentialRow> {
    const { kind, route, issuance, id = '' } = credential;
    const state = await this.#investigation.credentials.stateOf(credential);
    const row = {
      type: kind.type,
      namespace: route.mount.entry.namespace.path,
      path: route.spelledPath,
      id,
      token_label: issuance.token.label,
      issue_time: timeOf(issuance.timeMs),
      ...state,
    };
    const tried = this.#revocations.get(credential);
    if (!tried) return row;
    if (state.status === 'inactive') return { ...row, ...tried };
    return { ...row, status: 'failed', error: tried.error ?? 'it is still valid after its revocation' };
  }

  async #leaseRow(lease: FoundLease): Promise<LeaseRow> {
    const { namespace, id, token } = lease;
    const row = { namespace: namespace.path, lease_id: id, token_label: token.label, ...(await this.#endLease(lease)) };
    const remedy = await this.#deps.leases.revocationWarning(namespace, id);
    if (remedy === undefined && (row.status === 'revoked' || row.status === 'inactive'))
      this.#deps.sessions.addEndedLease(namespace, id, row.status === 'revoked');
    return remedy === undefined ? row : { ...row, status: 'unknown', remedy };
  }

  async #endLease({ namespace, id }: FoundLease): Promise<Result<LeaseRow['status']>> {
    if (!(await this.#deps.leases.get(namespace, id)))
      return { status: this.#activeLeases.has(id) ? 'revoked' : 'inactive' };
    if (!this.#actions?.revoke) return { status: 'active' };
    const { subrequest } = this.#actions;
    await this.#deps.leases.markLease(namespace, id);
    const revoke = (): Promise<void> =>
      subrequest({ namespace, path: 'sys/leases/revoke' }, { lease_id: id, sync: true });
    return attempt('revoked', revoke);
  }

  async #roleRow({ namespace, path, name, mount, readMs }: ReadRole, findCopies: FindCopies): Promise<RoleRow> {
    const synced = mount && (await findCopies(mount, `static-roles/${name}`));
    const passwords = (mount && (await servedPasswordsOf(mount, name))?.digests.length) ?? 0;
    const row = {
      namespace: namespace.path,
      path,
      read_time: timeOf(readMs),
      ...synced,
      ...(passwords > 1 && { passwords }),
    };
    if (!mount) return { ...row, status: 'manual' };
    // A rotation would send the new password to that destination.
    if (row.remedy) return { ...row, status: 'pending' };
    const role = { mount, name, readMs };
    const earlier = await rotationFor(role);
    let found = earlier?.sessions;
    if (!earlier && !this.#actions?.rotate) return { ...row, status: 'pending' };
    const result = await attempt('rotated', async () => {
      if (this.#actions?.rotate) found = await rotateLeakedRole(role, this.#actions.subrequest, this.#deps.sessions);
    });
    if (found) this.#deps.sessions.note(namespace.path + path, found);
    return { ...row, ...result, ...(found?.remaining && { remedy: found.remaining }) };
  }

  async #secretRow(secret: ReadSecret, findCopies: FindCopies): Promise<SecretRow> {
    const { namespace, path, readMs, stored } = secret;
    const synced = stored && (await findCopies(stored.mount, stored.name));
    const row = { namespace: namespace.path, path, read_time: timeOf(readMs), ...synced };
    if (!stored) return { ...row, status: 'not-found' };
    const { context, unavailable } = stored.mount;
    if (unavailable !== undefined) return { ...row, status: 'failed', error: unavailable };
    const { marks } = this.#deps;
    const { exposure, mark } = await marks.assess(stored, context.view, secret);
    let status = exposure;
    if (!mark || !this.#actions?.mark) return { ...row, status };
    const result = await attempt('exposed', async () => {
      status = await context.transact((view) => marks.mark(stored, view, secret));
    });
    return { ...row, ...(result.status === 'failed' ? result : { status }) };
  }

  /** It follows the mark, which needs the leaked versions: a rotation may push the oldest of them out. */
  async #withRotation(row: SecretRow, secret: ReadSecret, rotations: LeakedRotations): Promise<SecretRow> {
    const { stored } = secret;
    if (!stored || row.status === 'failed') return row;
    // With a remedy, a rotation would send the new values to a destination that a leaked token may control.
    const subrequest = this.#actions?.rotate && !row.remedy ? this.#actions.subrequest : undefined;
    const outcome = await rotations.handle(secret, subrequest);
    if (outcome.error !== undefined) return { ...outcome, ...row, status: 'failed' };
    if (!subrequest || !outcome.rotation) return { ...outcome, ...row };
    const { exposure } = await this.#deps.marks.assess(stored, stored.mount.context.view, secret);
    return { ...outcome, ...row, status: exposure };
  }
}

/** In the order of the items. */
async function rowsOf<T, Row>(items: Iterable<T>, rowOf: (item: T) => Promise<Row>): Promise<Row[]> {
  const rows: Row[] = [];
  await inParallel([...items].entries(), async ([index, item]) => {
    await loopShare();
    rows[index] = await rowOf(item);
  });
  return rows;
}

async function activeOf<T>(items: readonly T[], stateOf: (item: T) => Promise<Result<string>>): Promise<readonly T[]> {
  const states = await rowsOf(items, stateOf);
  return items.filter((_, index) => states[index]?.status === 'active');
}

const sorted = <Row>(rows: Row[], keyOf: (row: Row) => string): readonly Row[] =>
  rows.sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
