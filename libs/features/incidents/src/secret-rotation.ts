/* What an incident does about a leaked KV secret that has a rotation. */
import type { Subrequest } from '@coffer/core-api';
import { DISMISS_FORMER_PATH, REVOKE_FORMER_PATH, ROTATE_PATH, ROTATIONS_PATH } from '@coffer/feature-kv-rotation';
import type { RotatedValues, SecretRotations } from '@coffer/feature-kv-rotation';
import { withoutEndSlashes } from '@coffer/kernel';
import { attempt } from './attempt.ts';
import type { SecretCopy } from './copies/copy-search.ts';
import type { ReadSecret } from './exposed-targets.ts';
import type { StoredSecret } from './exposure-marks.ts';
import { isChange } from './path-accesses.ts';
import type { PathAccess } from './path-accesses.ts';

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
const ROTATE =
  'its rotated values are still valid: run "coffer kv rotation now", then "coffer kv rotation revoke -force"';
const REVOKE = 'a former value is still valid at its provider: run "coffer kv rotation revoke -force"';

const isPending = ({ needsRotation, needsRevocation }: RotatedValues): boolean => needsRotation || needsRevocation;

/** Replaces and revokes the rotated values that leaked. */
export class LeakedRotations {
  readonly #rotations: SecretRotations;
  /** When the leaked tokens last wrote each rotation, by namespace ID and the API path that it had then. */
  readonly #writes = new Map<string, number>();
  /** The IDs of the namespaces in which they may have made a rotation forget a key. */
  readonly #tampered = new Set<string>();

  /** @param accesses all that leaked tokens did, after the last search of the logs */
  constructor(rotations: SecretRotations, accesses: Iterable<PathAccess>) {
    this.#rotations = rotations;
    for (const access of accesses) {
      if (!isChange(access)) continue;
      const path = withoutEndSlashes(access.mountPoint + access.path);
      const isOfRotation = path.startsWith(ROTATIONS_PATH);
      if (isOfRotation || path.startsWith(DISMISS_FORMER_PATH)) this.#tampered.add(access.namespace.id);
      if (!isOfRotation || access.operation === 'delete') continue;
      const key = `${access.namespace.id} ${path}`;
      this.#writes.set(key, Math.max(access.lastMs, this.#writes.get(key) ?? 0));
    }
  }

  /** For a secret that a leaked token read. @param subrequest left out: nothing is changed */
  async handleRead(secret: ReadSecret, subrequest: Subrequest | undefined): Promise<RotationOutcome> {
    const { stored, lastMs, version } = secret;
    if (!stored) return {};
    // Until somebody else chose the endpoint, that of a leaked token may have supplied the values.
    const access = { lastMs, version, distrustsFormerEndpoints: this.#writes.size > 0 };
    return this.#handle(stored, () => this.#rotations.valuesSeenBy(stored.mount, stored.name, access), subrequest);
  }

  /** For a copy. It is rotated only if a leaked value is in one of the rotated keys. */
  handleCopy(
    copy: SecretCopy,
    values: readonly string[],
    subrequest: Subrequest | undefined,
  ): Promise<RotationOutcome> {
    const leaked = (): Iterable<unknown> => [...copy.keyValues, ...values];
    return this.#handle(copy, () => this.#rotations.valuesAmong(copy.mount, copy.name, leaked), subrequest);
  }

  async #handle(
    { mount, name }: StoredSecret,
    leakedValues: () => Promise<RotatedValues | undefined>,
    subrequest: Subrequest | undefined,
  ): Promise<RotationOutcome> {
    const { namespace } = mount.entry;
    const path = mount.prefix + name;
    const before = await leakedValues();
    if (!before) return {};
    const { endpointSet } = before;
    const lastWriteAt = (apiPath: string): number =>
      this.#writes.get(`${namespace.id} ${withoutEndSlashes(apiPath)}`) ?? -Infinity;
    const writtenMs = Math.max(lastWriteAt(endpointSet.path), lastWriteAt(ROTATIONS_PATH + path));
    if (writtenMs > endpointSet.timeMs - SAME_REQUEST_MS) return { rotation: 'pending', remedy: SUSPECT };
    if (!subrequest || !isPending(before)) return this.#outcomeOf(before, namespace.id);

    const { error } = await attempt('rotated', async () => {
      if (before.needsRotation) await subrequest({ namespace, path: ROTATE_PATH + path }, {});
      // A leaked value must end although a copy of it is still in use.
      await subrequest({ namespace, path: REVOKE_FORMER_PATH + path }, { force: true });
    });
    const after = await leakedValues();
    if (!after) return {};
    return { ...this.#outcomeOf(after, namespace.id), ...(error && isPending(after) && { error }) };
  }

  #outcomeOf(values: RotatedValues, namespaceId: string): RotationOutcome {
    if (isPending(values)) return { rotation: 'pending', remedy: values.needsRotation ? ROTATE : REVOKE };
    return this.#tampered.has(namespaceId) ? { rotation: 'unknown', remedy: TAMPERED } : { rotation: 'rotated' };
  }
}
