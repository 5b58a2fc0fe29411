import { permits, reauthorize } from '@coffer/core-authorizer';
import { carryMark, exposureMarks } from '@coffer/core-records';
import type { Authorized, CoreRequestContext, IndirectAccess } from '@coffer/core-api';
import type { ExposureMark } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { AskedRequest, DataOf, Operation, ReadableView, WholeSecret } from '@coffer/sdk';
import type { transferResponse } from './responses.ts';
import type { SecretPlace } from './secret-place.ts';
import type { SecretsService } from './secrets-service.ts';
import { allows } from './sight.ts';
import { checkCas } from './transfer-cas.ts';
import { isFolder, namesOf } from './transfer-names.ts';
import { transferTargets } from './transfer-targets.ts';

/** What one request moves at most: it is one batch of the store, which every node takes at once. */
const CHARACTERS_MAX = 32 << 20;

export interface Wish {
  readonly kind: 'copy' | 'move';
  /** Takes the secrets as they were in a snapshot, in the place of those that there are. */
  readonly snapshot?: ReadableView;
  /** Replaces secrets that are there already. */
  readonly overwrite: boolean;
  /** What a dry run has returned for the secrets that are replaced. */
  readonly cas: string | undefined;
  /** Tells what would be done, and does nothing. */
  readonly isPreview: boolean;
}

interface Piece {
  readonly name: string;
  readonly target: string;
  readonly secret: WholeSecret;
  /** As the destination's settings let it be stored. */
  readonly admitted: WholeSecret;
  /** Versions of the secret that is there already, whose data is not kept meanwhile. Undefined where there is none. */
  readonly replaces: number | undefined;
}

/** Without a secret, rights are judged all the same: who has none does not learn that there is nothing. */
const NOTHING: WholeSecret = { versions: [], customMetadata: null };

/**
 * Copies or moves a secret, or all below a folder, with versions and metadata, in the request's transaction. Each
 * secret is authorized, counted against rate limits and audited by its own paths.
 *
 * @throws RequestError `permission-denied`; `not-found`; `bad-request` for what cannot be done; `too-large`;
 *   `quota-exceeded`; `audit-failed`
 */
export async function transfer(
  service: SecretsService,
  context: CoreRequestContext,
  from: SecretPlace,
  to: SecretPlace,
  wish: Wish,
): Promise<DataOf<typeof transferResponse>> {
  const { request, nowMs } = context;
  const count = (path: string): Promise<void> => service.quotas().countAccess(request, path);
  const warnings = new Set<string>();
  const arrival = {
    mount: to.mount.context,
    view: to.view,
    source: from.tree === to.tree ? { mount: from.mount.context, view: from.view } : undefined,
    kind: wish.kind === 'move' && from.mount.entry.accessor === to.mount.entry.accessor ? 'rename' : wish.kind,
    nowMs,
    warn: (text: string) => void warnings.add(text),
  } as const;
  const pieces: Piece[] = [];
  const marks = new Map<string, ExposureMark>();
  let characters = 0;
  if (isFolder(from.name)) await count(from.mount.prefix + from.tree.listPath(from.name));
  const terms = termsOf(await reauthorize(context), context, wish);
  const names = await namesOf(from, to, wish.snapshot);
  for (const [name, target] of names) {
    const turn = loopShare();
    if (turn) await turn;
    const replaces = (await to.tree.take(to.view, target))?.versions.length;
    for (const { path } of accessesOf(from, to, wish, { name, target, replaces })) await count(path);
    const secret = await from.tree.take(wish.snapshot ?? from.view, name);
    refuseWithoutRight(from, to, terms, { name, target, secret: secret ?? NOTHING, replaces });
    if (!secret) throw new RequestError('not-found', `secret "${from.mount.prefix + name}" not found`);
    characters += JSON.stringify(secret).length;
    if (characters > CHARACTERS_MAX)
      throw new RequestError(
        'too-large',
        `the secrets exceed ${String(CHARACTERS_MAX)} bytes in total: use a narrower prefix`,
      );
    const admitted =
      (await to.tree.admit?.({ ...arrival, name: target, secret, mayWrite: writerOf(to, replaces) })) ?? secret;
    pieces.push({ name, target, secret, admitted, replaces });
    const mark = await exposureMarks.get(from.view, name);
    if (mark) marks.set(target, mark);
  }
  const cas = await checkOverwrite(to, pieces, wish, arrival.warn);
  if (!wish.isPreview) await context.auditAccesses?.(pieces.flatMap((piece) => accessesOf(from, to, wish, piece)));
  const targets = transferTargets(wish.kind, [from.mount, to.mount], pieces, nowMs);
  const report = await service.dependents().find(targets, context, wish.isPreview);
  const authorized = await authorizeAgain(context, from, to, wish, pieces);
  for (const warning of [...warnings, ...service.dependents().warningsOf(report)]) context.warn(warning);
  const write = async (): Promise<void> => {
    if (wish.kind === 'move') {
      const move = { from: from.mount, to: to.mount, names, isPreview: wish.isPreview };
      await service.hooks.secretsMoving({ ...context, ...authorized }, move);
      // The new place of one may be the old one of another. That secret is replaced, and hooks have put records there.
      const isSameMount = from.mount.entry.accessor === to.mount.entry.accessor;
      const replaced = new Set(isSameMount ? pieces.map(({ target }) => target) : []);
      for (const { name } of pieces) if (!replaced.has(name)) await takeAway(from, name);
    }
    for (const { target, admitted } of pieces) await put(to, target, admitted, nowMs);
    for (const [target, mark] of marks) await carryMark(mark, to.view, target);
  };
  await (wish.isPreview ? to.transaction.rehearse(write) : write());
  const secrets = pieces.map((piece) => describePiece(from, to, piece));
  return { dry_run: wish.isPreview, secrets, ...(wish.isPreview && cas !== undefined && { cas }), ...report };
}

const describePiece = (from: SecretPlace, to: SecretPlace, { name, target, admitted, replaces }: Piece) => ({
  from: from.mount.prefix + name,
  to: to.mount.prefix + target,
  versions: admitted.versions.length,
  ...(replaces === undefined ? {} : { replaces }),
});

/** Returns the `cas` of the secrets that are replaced. @throws RequestError `bad-request` if they must stay */
function checkOverwrite(
  to: SecretPlace,
  pieces: readonly Piece[],
  wish: Wish,
  warn: (text: string) => void,
): Promise<string | undefined> {
  const existing = pieces.filter(({ replaces }) => replaces !== undefined).map(({ target }) => target);
  const [first] = existing;
  if (first !== undefined && !wish.overwrite && !wish.isPreview)
    throw badRequest(`"${to.mount.prefix + first}" already exists: set overwrite to replace it and all its versions`);
  return checkCas(to, existing, wish, warn);
}

/** The plain requests that one secret's transfer stands for. */
function accessesOf(
  from: SecretPlace,
  to: SecretPlace,
  { kind }: Wish,
  { name, target, replaces }: Pick<Piece, 'name' | 'target' | 'replaces'>,
): readonly IndirectAccess[] {
  const at = ({ mount }: SecretPlace, path: string, operation: Operation): IndirectAccess => ({
    mount,
    path: mount.prefix + path,
    operation,
  });
  return [
    at(from, from.tree.readPaths(name)[0], 'read'),
    ...(kind === 'move' ? [at(from, from.tree.deletePath(name), 'delete')] : []),
    at(to, to.tree.readPaths(target)[0], replaces === undefined ? 'create' : 'update'),
  ];
}

/** What the authorization of each secret depends on. */
interface Terms {
  readonly kind: Wish['kind'];
  readonly authorized: Authorized;
  readonly nowMs: number;
}

const termsOf = (authorized: Authorized, { nowMs }: CoreRequestContext, { kind }: Wish): Terms => ({
  kind,
  authorized,
  nowMs,
});

/** Reading and auditing a large folder takes seconds, in which rights may end. @throws RequestError 403 */
async function authorizeAgain(
  context: CoreRequestContext,
  from: SecretPlace,
  to: SecretPlace,
  wish: Wish,
  pieces: readonly Piece[],
): Promise<Authorized> {
  const terms = termsOf(await reauthorize(context), context, wish);
  const { principal } = terms.authorized;
  for (const piece of pieces) {
    const turn = loopShare();
    if (turn) await turn;
    refuseWithoutRight({ ...from, principal }, { ...to, principal }, terms, piece);
  }
  return terms.authorized;
}

/**
 * As much as it takes to do the same by single requests. What a token may read in the new place does not matter: a
 * stronger token of the same client may read there.
 *
 * @throws RequestError `permission-denied`
 */
function refuseWithoutRight(from: SecretPlace, to: SecretPlace, terms: Terms, piece: Omit<Piece, 'admitted'>): void {
  const { name, target, secret, replaces } = piece;
  const { authorized, kind, nowMs } = terms;
  const mayRead = (only?: 'restrictions'): boolean =>
    from.tree
      .reads(name, secret, nowMs)
      .every((read) =>
        permits(authorized, { ...read, namespace: from.namespace, path: from.mount.prefix + read.path, only }),
      );
  const mayDelete = allows(from, from.tree.deletePath(name), 'delete');
  // `sudo` on the request's path replaces a missing capability, never a restriction.
  const mayTake = mayRead()
    ? kind === 'copy' || mayDelete
    : authorized.decision.sudo && mayDelete && mayRead('restrictions');
  const mayWrite =
    to.tree.writes(target, secret).every(writerOf(to, replaces)) &&
    (replaces === undefined || allows(to, to.tree.deletePath(target), 'delete'));
  if (!mayTake || !mayWrite) throw new RequestError('permission-denied');
}

/** Returns whether the caller may send a write that belongs to a new secret, or to one that is replaced. */
function writerOf(to: SecretPlace, replaces: Piece['replaces']): (request: AskedRequest) => boolean {
  return ({ path, data }) => allows(to, path, replaces === undefined ? 'create' : 'update', data);
}

async function takeAway({ tree, view, mount }: SecretPlace, name: string): Promise<void> {
  await tree.remove(view, name);
  await mount.context.events.send(view, { type: tree.events.removed, path: tree.deletePath(name), modified: true });
}

async function put(to: SecretPlace, target: string, secret: WholeSecret, nowMs: number): Promise<void> {
  await to.tree.remove(to.view, target);
  await to.tree.put(to.view, target, secret, nowMs);
  const [path] = to.tree.readPaths(target);
  await to.mount.context.events.send(to.view, { type: to.tree.events.written, path, dataPath: path, modified: true });
}
