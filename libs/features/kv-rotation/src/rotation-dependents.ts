import type { Consequence, Dependent, DependentsSearch, RemovalTarget } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import { ROTATIONS_PATH } from './secret-rotations.ts';
import { isDenied } from './requested-secret.ts';
import { RotatedSecret } from './rotated-secret.ts';
import type { RotationService } from './rotation-service.ts';
import type { Rotation } from './rotation.ts';

const type = 'secret-rotation';
const UNSET = 'Their keys stay valid at the providers. To end a rotation, run "coffer kv rotation unset".';
const BLOCKING: Consequence = {
  type,
  effect: 'left',
  text: 'is rejected while its secrets have rotations',
  remedy: 'Unset them first.',
};
const DESTROYING: Consequence = {
  ...BLOCKING,
  text: 'is rejected while the secret has a rotation',
  remedy: 'Unset it first.',
};
const BY_VALUES: Readonly<Record<string, Consequence>> = {
  deleted: { type, effect: 'broken', text: 'makes the rotations of secrets fail', remedy: UNSET },
  expiring: { type, effect: 'broken', text: 'lets versions expire, which then makes rotations fail' },
  moved: { type, effect: 'moved', text: 'moves rotations with their secrets, and their endpoints get the new path' },
  replaced: { type, effect: 'replaced', text: 'overwrites rotated values, until their next rotation' },
};

function consequenceOf(target: RemovalTarget): Consequence | undefined {
  if (target.kind === 'objects' && target.isPermanent) return DESTROYING;
  if (target.kind === 'objects') return target.secrets && BY_VALUES[target.values ?? 'deleted'];
  if (target.kind === 'mount') return target.movesTo?.id === target.namespace.id ? undefined : BLOCKING;
  return target.kind === 'namespace' ? BLOCKING : undefined;
}

async function* rotationsOf({ store }: RotationService, target: RemovalTarget): AsyncIterable<Rotation> {
  const { namespace } = target;
  if (target.kind !== 'objects')
    return yield* store.in(namespace.id, target.kind === 'mount' ? target.entry.accessor : undefined);
  const { accessor } = target.mount.entry;
  if (target.secrets === 'all') return yield* store.in(namespace.id, accessor);
  for (const name of target.secrets ?? []) {
    const rotation = await store.at({ namespace, accessor, name });
    if (rotation && !rotation.isUnset) yield rotation;
  }
}

/** The rotations of the target's secrets. */
export async function* rotationDependents(
  service: RotationService,
  { target, caller }: DependentsSearch,
): AsyncIterable<Dependent> {
  const consequence = consequenceOf(target);
  if (!consequence) return;
  for await (const rotation of rotationsOf(service, target)) {
    const secret = await RotatedSecret.of(service.deps, rotation);
    const read = { namespace: rotation.namespace, path: ROTATIONS_PATH + secret.path, operation: 'read' } as const;
    yield { consequence, name: secret.path, isVisible: permits(caller, read) && !isDenied(caller, secret) };
  }
}
