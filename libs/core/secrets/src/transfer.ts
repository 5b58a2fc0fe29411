import { loopShare } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { ReadableView, WholeSecret } from '@coffer/sdk';
import type { SecretPlace } from './secret-place.ts';
import { Sight, allows, folderOf } from './sight.ts';

/** What one request moves at most: it is one batch of the store, which every node takes at once. */
const SECRETS_MAX = 10_000;
const CHARACTERS_MAX = 32 << 20;

export interface Wish {
  readonly kind: 'copy' | 'move';
  /** Takes the secrets as they were in a snapshot, in the place of those that there are. */
  readonly snapshot?: ReadableView;
  /** Replaces secrets that are there already. */
  readonly overwrite: boolean;
  /** Tells what would be done, and does nothing. */
  readonly isPreview: boolean;
  /** The caller need not be one who may read the secrets: it is trusted with them. */
  readonly isTrusted: boolean;
  readonly nowMs: number;
}

/** A secret on its way. */
export interface Transferred {
  readonly from: string;
  readonly to: string;
  readonly versions: number;
  /** Versions of the secret that it takes the place of. Left out where there is none. */
  readonly replaces?: number;
}

interface Piece {
  readonly name: string;
  readonly target: string;
  readonly secret: WholeSecret;
  /** Versions of the secret that is there already, whose data is not kept meanwhile. Undefined where there is none. */
  readonly replaces: number | undefined;
}

/** Without a secret, rights are judged all the same: who has none does not learn that there is nothing. */
const NOTHING: WholeSecret = { versions: [], customMetadata: null };

/**
 * Copies or moves a secret, or all below a folder, with versions and metadata, in the request's transaction.
 *
 * @throws RequestError `permission-denied`; `not-found`; `bad-request` for what cannot be done; `too-large`
 */
export async function transfer(from: SecretPlace, to: SecretPlace, wish: Wish): Promise<readonly Transferred[]> {
  const pieces: Piece[] = [];
  let characters = 0;
  for (const [name, target] of await namesOf(from, to, wish)) {
    const turn = loopShare();
    if (turn) await turn;
    const secret = await from.tree.take(wish.snapshot ?? from.view, name);
    const replaces = (await to.tree.take(to.view, target))?.versions.length;
    refuseWithoutRight(from, to, wish, { name, target, secret: secret ?? NOTHING, replaces });
    if (!secret) throw new RequestError('not-found', `there is no secret "${from.mount.prefix + name}"`);
    characters += JSON.stringify(secret).length;
    if (characters > CHARACTERS_MAX)
      throw new RequestError('too-large', `these secrets have more than ${String(CHARACTERS_MAX)} bytes: take fewer`);
    pieces.push({ name, target, secret, replaces });
  }
  const taken = pieces.find(({ replaces }) => replaces !== undefined);
  if (taken && !wish.overwrite && !wish.isPreview)
    throw badRequest(
      `"${to.mount.prefix + taken.target}" is there already: overwrite replaces it with all its versions`,
    );
  const write = async (): Promise<void> => {
    // All were read before: the places of some may be the old ones of others.
    if (wish.kind === 'move') for (const { name } of pieces) await takeAway(from, name);
    for (const { target, secret } of pieces) await put(to, target, secret, wish);
  };
  await (wish.isPreview ? to.transaction.rehearse(write) : write());
  return pieces.map(({ name, target, secret, replaces }) => ({
    from: from.mount.prefix + name,
    to: to.mount.prefix + target,
    versions: secret.versions.length,
    ...(replaces === undefined ? {} : { replaces }),
  }));
}

/** Names in the one place, and those that they get in the other. @throws RequestError `bad-request`, `not-found` */
async function namesOf(
  from: SecretPlace,
  to: SecretPlace,
  { snapshot }: Wish,
): Promise<readonly (readonly [string, string])[]> {
  const isSameMount = !snapshot && from.mount.entry.accessor === to.mount.entry.accessor;
  const isFolder = from.name === '' || from.name.endsWith('/');
  if (!isFolder) {
    const isInto = to.name === '' || to.name.endsWith('/');
    const target = isInto ? to.name + from.name.slice(folderOf(from.name).length) : to.name;
    if (isSameMount && target === from.name) throw badRequest('from and to are the same secret');
    return [[from.name, target]];
  }
  const folder = to.name === '' || to.name.endsWith('/') ? to.name : `${to.name}/`;
  if (isSameMount && folder.startsWith(from.name)) throw badRequest('to lies within from: a folder cannot hold itself');
  const { prefix } = from.tree;
  const begin = prefix + from.name;
  const keys = await (snapshot ?? from.view).keys({ from: begin, to: `${begin}\u{10ffff}`, limit: SECRETS_MAX + 1 });
  const names = keys.map((key) => key.slice(prefix.length));
  const sight = new Sight(from);
  // Of a folder that it may not list in whole, nobody learns by moving it.
  if (!allows(from, from.tree.listPath(from.name), 'list') || !names.every((name) => sight.sees(name)))
    throw new RequestError('permission-denied');
  if (names.length === 0)
    throw new RequestError('not-found', `there is nothing below "${from.mount.prefix + from.name}"`);
  if (names.length > SECRETS_MAX)
    throw new RequestError('too-large', `there are more than ${String(SECRETS_MAX)} secrets below from: take fewer`);
  return names.map((name) => [name, folder + name.slice(from.name.length)]);
}

/**
 * As much as it takes to do the same by single requests. What a token may read in the new place does not matter: a
 * stronger token of the same client may read there.
 *
 * @throws RequestError `permission-denied`
 */
function refuseWithoutRight(from: SecretPlace, to: SecretPlace, wish: Wish, piece: Piece): void {
  const { name, target, secret, replaces } = piece;
  const mayRead = from.tree
    .reads(name, secret, wish.nowMs)
    .every(({ operation, path, data }) => allows(from, path, operation, data));
  const mayDelete = allows(from, from.tree.deletePath(name), 'delete');
  const mayTake = mayRead ? wish.kind === 'copy' || mayDelete : wish.isTrusted && mayDelete;
  const operation = replaces === undefined ? 'create' : 'update';
  const mayWrite =
    to.tree.writes(target, secret).every(({ path, data }) => allows(to, path, operation, data)) &&
    (replaces === undefined || allows(to, to.tree.deletePath(target), 'delete'));
  if (!mayTake || !mayWrite) throw new RequestError('permission-denied');
}

async function takeAway({ tree, view, mount }: SecretPlace, name: string): Promise<void> {
  await tree.remove(view, name);
  await mount.context.events.send(view, { type: tree.events.removed, path: tree.deletePath(name), modified: true });
}

async function put(to: SecretPlace, target: string, secret: WholeSecret, wish: Wish): Promise<void> {
  await to.tree.remove(to.view, target);
  await to.tree.put(to.view, target, secret, wish.nowMs);
  const [path] = to.tree.readPaths(target);
  await to.mount.context.events.send(to.view, { type: to.tree.events.written, path, dataPath: path, modified: true });
}
