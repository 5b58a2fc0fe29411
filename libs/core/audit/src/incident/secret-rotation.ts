/* What an incident does about a leaked KV secret that has a rotation. */
import { REVOKE_FORMER_PATH, ROTATE_PATH, ROTATIONS_PATH } from '@coffer/core-api';
import type { RotatedValues, SecretRotations, Subrequest } from '@coffer/core-api';
import { withoutEndSlashes } from '@coffer/kernel';
import { attempt } from './attempt.ts';
import type { ReadSecret } from './exposed-targets.ts';
import type { Investigation } from './investigation.ts';
import { isChange } from './path-accesses.ts';

/** What a rotation adds to the row of its secret. */
export interface RotationOutcome {
  /** `rotated`: none of the rotated values that leaked is current or valid. */
  readonly rotation?: 'pending' | 'rotated';
  readonly remedy?: string;
  readonly error?: string;
}

const SUSPECT =
  'a leaked token set or changed its rotation, and may control the endpoint: set the rotation with a url and a ' +
  'signing secret that you trust, then run "coffer kv rotation now" and "coffer kv rotation revoke"';
const ROTATE = 'its rotated values are still valid: run "coffer kv rotation now", then "coffer kv rotation revoke"';
const REVOKE = 'a former value is still valid at its provider: run "coffer kv rotation revoke"';

/** The rotations that the leaked tokens wrote, by namespace ID and API path. */
function writtenRotations({ accesses }: Investigation): ReadonlySet<string> {
  const writes = [...accesses.values()].filter((access) => isChange(access) && access.operation !== 'delete');
  const paths = writes.map(
    ({ namespace, mountPoint, path }) => `${namespace.id} ${withoutEndSlashes(mountPoint + path)}`,
  );
  return new Set(paths.filter((path) => path.includes(ROTATIONS_PATH)));
}

const isPending = (values: RotatedValues | undefined): boolean =>
  values !== undefined && (values.needsRotation || values.needsRevocation);

/** Replaces and revokes the rotated values that leaked. Create it after the last search of the logs. */
export class LeakedRotations {
  readonly #rotations: SecretRotations;
  readonly #suspects: ReadonlySet<string>;

  constructor(rotations: SecretRotations, investigation: Investigation) {
    this.#rotations = rotations;
    this.#suspects = writtenRotations(investigation);
  }

  /** @param subrequest left out: nothing is changed */
  async handle(secret: ReadSecret, subrequest: Subrequest | undefined): Promise<RotationOutcome> {
    const { namespace, path, stored } = secret;
    const leakedValues = async () => stored && this.#rotations.valuesSeenBy(stored.mount, stored.name, secret);
    const before = await leakedValues();
    if (!before) return {};
    if (this.#suspects.has(`${namespace.id} ${ROTATIONS_PATH}${path}`)) return { rotation: 'pending', remedy: SUSPECT };

    const { error } = await attempt('rotated', async () => {
      if (!subrequest || !isPending(before)) return;
      if (before.needsRotation) await subrequest({ namespace, path: ROTATE_PATH + path }, {});
      await subrequest({ namespace, path: REVOKE_FORMER_PATH + path }, {});
    });
    const after = await leakedValues();
    if (!after) return {};
    if (!isPending(after)) return { rotation: 'rotated' };
    return { rotation: 'pending', remedy: after?.needsRotation ? ROTATE : REVOKE, ...(error && { error }) };
  }
}
