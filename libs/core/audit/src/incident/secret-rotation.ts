/* What an incident does about a leaked KV secret that has a rotation. */
import { DISMISS_FORMER_PATH, REVOKE_FORMER_PATH, ROTATE_PATH, ROTATIONS_PATH } from '@coffer/core-api';
import type { RotatedValues, SecretRotations, Subrequest } from '@coffer/core-api';
import { withoutEndSlashes } from '@coffer/kernel';
import { attempt } from './attempt.ts';
import type { ReadSecret } from './exposed-targets.ts';
import type { Investigation } from './investigation.ts';
import { isChange } from './path-accesses.ts';

/** What a rotation adds to the row of its secret. */
export interface RotationOutcome {
  /** `rotated`: none of the rotated values that leaked is current or valid. `unknown`: none of those that it lists. */
  readonly rotation?: 'pending' | 'rotated' | 'unknown';
  readonly remedy?: string;
  readonly error?: string;
}

const SUSPECT =
  'a leaked token chose the endpoint of its rotation: set the rotation with a url, a ca_pem and a signing secret ' +
  'that you trust, and respond again';
const TAMPERED =
  'a leaked token changed a rotation of this namespace, so a valid key may be unrecorded: check that the provider ' +
  'has only the keys that "coffer kv rotation status" lists';
/** The audit log and the rotation note the time of one request at different moments. */
const SAME_REQUEST_MS = 60_000;
const ROTATE = 'its rotated values are still valid: run "coffer kv rotation now", then "coffer kv rotation revoke"';
const REVOKE = 'a former value is still valid at its provider: run "coffer kv rotation revoke"';

/** When the leaked tokens last wrote each rotation, by namespace ID and the API path that it had then. */
function writtenRotations({ accesses }: Investigation): ReadonlyMap<string, number> {
  const writes = new Map<string, number>();
  for (const access of accesses.values()) {
    const path = withoutEndSlashes(access.mountPoint + access.path);
    if (!isChange(access) || access.operation === 'delete' || !path.startsWith(ROTATIONS_PATH)) continue;
    const key = `${access.namespace.id} ${path}`;
    writes.set(key, Math.max(access.lastMs, writes.get(key) ?? 0));
  }
  return writes;
}

/** The IDs of the namespaces in which leaked tokens may have made a rotation forget a key, at any of its paths. */
function tamperedNamespaces({ accesses }: Investigation): ReadonlySet<string> {
  const ids = new Set<string>();
  for (const access of accesses.values()) {
    const path = access.mountPoint + access.path;
    if (isChange(access) && (path.startsWith(ROTATIONS_PATH) || path.startsWith(DISMISS_FORMER_PATH)))
      ids.add(access.namespace.id);
  }
  return ids;
}

const isPending = (values: RotatedValues | undefined): boolean =>
  values !== undefined && (values.needsRotation || values.needsRevocation);

/** Replaces and revokes the rotated values that leaked. Create it after the last search of the logs. */
export class LeakedRotations {
  readonly #rotations: SecretRotations;
  readonly #writes: ReadonlyMap<string, number>;
  readonly #tampered: ReadonlySet<string>;

  constructor(rotations: SecretRotations, investigation: Investigation) {
    this.#rotations = rotations;
    this.#writes = writtenRotations(investigation);
    this.#tampered = tamperedNamespaces(investigation);
  }

  /** @param subrequest left out: nothing is changed */
  async handle(secret: ReadSecret, subrequest: Subrequest | undefined): Promise<RotationOutcome> {
    const { namespace, path, stored } = secret;
    const seen = stored && (await this.#rotations.valuesSeenBy(stored.mount, stored.name, secret));
    if (!seen) return {};
    const { endpointSet } = seen;
    const lastWriteAt = (apiPath: string): number =>
      this.#writes.get(`${namespace.id} ${withoutEndSlashes(apiPath)}`) ?? -Infinity;
    const writtenMs = Math.max(lastWriteAt(endpointSet.path), lastWriteAt(ROTATIONS_PATH + path));
    if (writtenMs > endpointSet.timeMs - SAME_REQUEST_MS) return { rotation: 'pending', remedy: SUSPECT };

    // Until somebody else chose the endpoint, that of a leaked token may have supplied the values.
    const access = { ...secret, lastMs: Math.max(secret.lastMs, this.#writes.size > 0 ? endpointSet.timeMs : 0) };
    const leakedValues = () => this.#rotations.valuesSeenBy(stored.mount, stored.name, access);
    const before = await leakedValues();
    const { error } = await attempt('rotated', async () => {
      if (!subrequest || !isPending(before)) return;
      if (before?.needsRotation) await subrequest({ namespace, path: ROTATE_PATH + path }, {});
      await subrequest({ namespace, path: REVOKE_FORMER_PATH + path }, {});
    });
    const after = await leakedValues();
    if (!after) return {};
    if (isPending(after))
      return { rotation: 'pending', remedy: after.needsRotation ? ROTATE : REVOKE, ...(error && { error }) };
    return this.#tampered.has(namespace.id) ? { rotation: 'unknown', remedy: TAMPERED } : { rotation: 'rotated' };
  }
}
