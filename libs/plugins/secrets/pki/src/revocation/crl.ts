import { loopShare, messageOf, parseDurationSeconds, sleep } from '@coffer/kernel';
import { RequestError, collection, defineTask, singleton, trustedMs } from '@coffer/sdk';
import type { MountContext, OffLoop, ReadableView, RequestContext, StorageView } from '@coffer/sdk';
import { extensions, tbsCertList, signed } from '@coffer/x509';
import type { Certificate, ListMember } from '@coffer/x509';
import { authorityOf, authorityWithId, idsOfAuthority, issuersOfAuthority } from '../issuers/authority.ts';
import { revocations } from '../inventory/certificate-store.ts';
import { allIssuers, keyIdOf, lookUpIssuer } from '../issuers/issuers.ts';
import type { FoundIssuer } from '../issuers/issuers.ts';
import { deltaUrlsFor } from '../issuers/urls.ts';
import { exceededLimit, overLimit } from './crl-limit.ts';
import { keys } from '../issuers/keys.ts';
import type { Key } from '../issuers/keys.ts';
import { listSigner } from './list-algorithm.ts';
import { keepInPieces, keepLists, lists } from './list-store.ts';
import type { Lists, StoredList } from './list-store.ts';
import { serialBytes, serialTextOf, toSerialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';

/** Stored and shown under these names; times as Go writes them. */
export interface CrlConfig {
  readonly expiry: string;
  readonly disable: boolean;
  readonly auto_rebuild: boolean;
  readonly auto_rebuild_grace_period: string;
  readonly enable_delta: boolean;
  readonly delta_rebuild_interval: string;
  readonly allow_expired_cert_revocation: boolean;
  readonly ocsp_disable: boolean;
  readonly ocsp_expiry: string;
  /** -1 for no limit. Left out, and not enforced, until an operator sets it. */
  readonly max_crl_entries?: number;
}

export const crlConfig = singleton<CrlConfig>('config/crl');

export const USUAL_CRL_CONFIG: CrlConfig = {
  expiry: '72h',
  disable: false,
  auto_rebuild: false,
  auto_rebuild_grace_period: '12h',
  enable_delta: false,
  delta_rebuild_interval: '15m',
  allow_expired_cert_revocation: false,
  ocsp_disable: false,
  ocsp_expiry: '12h',
};

export const crlConfigOf = async (view: ReadableView): Promise<CrlConfig> =>
  (await crlConfig.get(view)) ?? USUAL_CRL_CONFIG;

const msOf = (text: string): number => (parseDurationSeconds(text) ?? 0) * 1000;

/** The extension that names the signer of a list. */
export const authorityKeyIdOf = (certificate: Certificate, key: Key): Uint8Array =>
  extensions.authorityKeyId(keyIdOf(certificate, key));

/** `delta`: what was taken back since the whole list. */
type Wanted = 'whole' | 'delta';

/** Of an authority. A longer list holds no request up, and is signed in the background. */
const AT_ONCE_MAX = 2000;
/** Many revocations make one long list in this time, not one each. */
const LONG_PAUSE_MS = 10_000;

/** For `afterManagedCrls`: the issuers whose CRLs a transaction has left to their managed keys. */
const signedAfterCommit = new WeakMap<StorageView, readonly string[]>();

/**
 * Signs new lists, and sees that they are signed again before they end.
 *
 * @param only the issuers that are the same authority as this one; all if left out
 * @param wanted `revocation`: a whole CRL, which a managed key signs only after the commit
 * @returns why a CRL stays as it was: it would exceed `max_crl_entries`, or its managed key fails; the log has it, too
 */
export async function rebuildLists(
  { mount }: Pick<Pki, 'mount'>,
  view: StorageView,
  offLoop: OffLoop,
  nowMs: number,
  only?: string,
  wanted: Wanted | 'revocation' = 'whole',
): Promise<string | undefined> {
  const what = wanted === 'delta' ? 'delta' : 'whole';
  let failure: string | undefined;
  const authority = only === undefined ? undefined : await authorityWithId(view, only);
  for (const [each, same] of Map.groupBy(await allIssuers(view), ({ issuer }) => authorityOf(issuer))) {
    if (only !== undefined && each !== authority) continue;
    // All issuers of an authority name the same certificates: they are read once.
    let revoked: readonly Revoked[] | 'long' | undefined;
    for (const found of same) {
      const plan = await planFor(view, found, what, nowMs);
      if (!plan) continue;
      revoked ??= (await isLong(view, plan)) ? 'long' : await revokedBy(view, plan);
      // A long CRL is counted in the background: the last count has to do here.
      const count =
        revoked === 'long' ? ((await overLimit.get(view, plan.id))?.count ?? AT_ONCE_MAX + 1) : revoked.length;
      const exceeded = exceededLimit(plan.config, count);
      failure ??= exceeded;
      if (revoked === 'long') await askForLong(mount, view, plan);
      else if (exceeded) await putOff(mount, view, plan, count);
      else if (wanted === 'revocation' && plan.key.managedKey) {
        await askForLong(mount, view, plan);
        signedAfterCommit.set(view, [...(signedAfterCommit.get(view) ?? []), plan.id]);
      } else failure = (await signOrDefer(mount, view, offLoop, plan, revoked)) ?? failure;
    }
  }
  if (only === undefined) await scheduleDeltas(mount, view, await crlConfigOf(view), nowMs);
  return failure;
}

const deferredText = (reason: string): string => `the CRL will be signed in the background: ${reason}`;

/** A managed key that fails holds up neither the transaction nor the CRLs of other issuers. @returns why it failed */
async function signOrDefer(
  mount: MountContext,
  view: StorageView,
  offLoop: OffLoop,
  plan: Plan,
  revoked: readonly Revoked[],
): Promise<string | undefined> {
  try {
    await keepSigned(mount, view, plan, await signLists(mount, offLoop, plan, revoked));
    return undefined;
  } catch (error) {
    if (!plan.key.managedKey || !(error instanceof RequestError)) throw error;
    mount.log.warn('a CRL was not rebuilt: its managed key failed', { issuer: plan.id, error });
    await askForLong(mount, view, plan);
    return deferredText(error.message);
  }
}

/** Tidy or a higher limit may have made room by then. */
const OVER_LIMIT_RETRY_MS = 600_000;

/** Leaves the CRL of an issuer as it is, because the next one would have too many entries. */
async function putOff(mount: MountContext, view: StorageView, { id, nowMs }: Plan, count: number): Promise<void> {
  mount.log.error('a CRL was not rebuilt: it would exceed max_crl_entries', { issuer: id, entries: count });
  overLimit.put(view, id, { count });
  await renewingLists.at(mount, view, id, nowMs + OVER_LIMIT_RETRY_MS);
}

/** Signs new lists once for each authority among some issuers: that signs those of all its issuers. */
export async function rebuildListsOf(
  pki: Pki,
  { view, offLoop, nowMs }: RequestContext,
  some: readonly Pick<FoundIssuer, 'id' | 'issuer'>[],
): Promise<void> {
  const oneOfEach = new Map(some.map(({ id, issuer }) => [authorityOf(issuer), id]));
  for (const id of oneOfEach.values()) await rebuildLists(pki, view, offLoop, nowMs, id);
}

/** Whether an issuer here signs lists for the certificates of this one, which may have been removed. */
export async function hasLists(view: ReadableView, id: string): Promise<boolean> {
  const authority = await authorityWithId(view, id);
  return (await allIssuers(view)).some((one) => authorityOf(one.issuer) === authority && signsLists(one));
}

const signsLists = ({ issuer }: FoundIssuer): boolean => issuer.keyId !== '' && issuer.usages.includes('crl-signing');

/** The issuer whose CRL is served for this one: certificates keep pointing to that of a retired issuer. */
export const crlIssuerFor = async (view: ReadableView, found: FoundIssuer): Promise<FoundIssuer> =>
  signsLists(found) ? found : ((await issuersOfAuthority(view, found.issuer)).find(signsLists) ?? found);

/** By issuer ID: the highest CRL number that an imported issuer used on its former server. */
export const importedCrlNumbers = collection<{ readonly number: number }>('imported-crl-number/');

/** The next lists of an issuer. */
interface Plan extends FoundIssuer {
  readonly key: Key;
  readonly config: CrlConfig;
  /** Of the issuers whose revocations they name. */
  readonly ids: readonly string[];
  readonly deltaUrls: readonly string[];
  readonly before: Lists | undefined;
  readonly what: Wanted;
  readonly number: number;
  readonly nowMs: number;
}

/** @returns undefined for an issuer that signs no lists */
async function planFor(view: ReadableView, found: FoundIssuer, what: Wanted, nowMs: number): Promise<Plan | undefined> {
  const key = await keys.get(view, found.issuer.keyId);
  if (!key || !found.issuer.usages.includes('crl-signing')) return undefined;
  const [config, ids] = [await crlConfigOf(view), await idsOfAuthority(view, found.issuer)];
  // Numbers of one authority rise, whichever of its issuers signs.
  const numbers = await Promise.all(
    ids.flatMap((id) => [lists, importedCrlNumbers].map(async (records) => (await records.get(view, id))?.number ?? 0)),
  );
  const before = await lists.get(view, found.id);
  return {
    ...found,
    key,
    config,
    ids: config.disable ? [] : ids,
    deltaUrls: config.enable_delta ? await deltaUrlsFor(view, found) : [],
    before,
    what,
    number: Math.max(...numbers) + 1,
    nowMs,
  };
}

async function isLong(view: ReadableView, { ids }: Plan): Promise<boolean> {
  let count = 0;
  for (const id of ids) count += (await revocations.list(view, `${id}/`, { limit: AT_ONCE_MAX + 1 })).length;
  return count > AT_ONCE_MAX;
}

async function signLists(
  mount: MountContext,
  offLoop: OffLoop,
  plan: Plan,
  all: readonly Revoked[],
): Promise<Required<Lists>> {
  const { issuer, certificate, key, before, number, nowMs } = plan;
  // A list that names its own signer says that it is not to be believed.
  const ownKey = toSerialKey(serialTextOf(certificate));
  const revoked = all.filter(({ serial }) => serial !== ownKey);
  const signer = listSigner(mount, issuer, key);
  // During a clock hold, the CRL is valid whichever of the two times is right.
  const builtMs = Math.min(nowMs, trustedMs(mount.clock));
  const freshest = plan.deltaUrls.length > 0 ? [extensions.crlDistributionPoints(plan.deltaUrls, true)] : [];
  /** @param base the whole list that it adds to */
  const list = async (own: number, base?: Pick<Lists, 'wholeNumber' | 'builtMs'>): Promise<string> => {
    const content = await tbsCertList(
      {
        issuer: Buffer.from(certificate.subjectName, 'hex'),
        thisUpdateMs: builtMs,
        nextUpdateMs: nowMs + msOf(plan.config.expiry),
        number: own,
        ...(base ? { baseNumber: base.wholeNumber } : { extensions: freshest }),
        revoked: base ? revoked.filter(({ revokedMs }) => revokedMs >= base.builtMs) : revoked,
        authorityKeyId: authorityKeyIdOf(certificate, key),
      },
      signer,
    );
    return (await signed(signer, content, offLoop)).toString('base64');
  };
  if (plan.what === 'delta' && before) return { ...before, number, delta: await list(number, before) };
  const whole = { whole: await list(number), wholeNumber: number, builtMs };
  // Clients that ask for what came since find an answer, though nothing did.
  return { ...whole, number: number + 1, delta: await list(number + 1, whole) };
}

async function keepSigned(mount: MountContext, view: StorageView, plan: Plan, made: Lists): Promise<void> {
  const { id, config, nowMs } = plan;
  await keepLists(view, id, made);
  if (await overLimit.has(view, id)) overLimit.delete(view, id);
  if (made.wholeNumber !== plan.number) return;
  // Each list has its own time: what is signed of another issuer, or in between, must not put it off.
  const early = config.auto_rebuild ? msOf(config.auto_rebuild_grace_period) : msOf(config.expiry) / 4;
  await renewingLists.at(mount, view, id, nowMs + Math.max(60_000, msOf(config.expiry) - early));
}

/** With the key of its number. */
type Revoked = ListMember & { readonly serial: string };

async function revokedBy(view: ReadableView, { ids }: Plan): Promise<readonly Revoked[]> {
  const found: Revoked[] = [];
  for (const id of ids)
    for (const serial of await revocations.list(view, `${id}/`)) {
      const one = await revocations.get(view, `${id}/${serial}`);
      if (one) found.push({ serial, serialNumber: serialBytes(serial), revokedMs: one.revokedMs });
      const turn = loopShare();
      if (turn) await turn;
    }
  return found;
}

/** CRLs to sign in the background, by issuer: long ones, and those of managed keys. Each request has a new mark. */
const askedFor = collection<{ readonly what: Wanted; readonly mark: string }>('asked-crl/');

async function askForLong(mount: MountContext, view: StorageView, { id, what, before, nowMs }: Plan): Promise<void> {
  const waiting = await askedFor.get(view, id);
  askedFor.put(view, id, { what: waiting?.what === 'whole' ? 'whole' : what, mark: mount.random.uuid() });
  const dueMs = Math.min(nowMs, before?.builtMs ?? 0) + LONG_PAUSE_MS;
  if (!waiting) await signingLongLists.at(mount, view, id, Math.max(nowMs, dueMs));
}

/** Signs outside of any transaction, which each revocation would have begin again. */
export const signingLongLists = defineTask('long-lists', {
  work: 'derived-data',
  run: ({ mount, crlSigning }: Pki, id: string): Promise<void> => crlSigning.run(id, () => signAskedFor(mount, id)),
});

/** How long the response to a revocation waits for the CRL. */
const MANAGED_CRL_WAIT_MS = 5000;

/** The response to a revocation. After the commit it waits for the CRLs that managed keys sign, and warns without. */
export function afterManagedCrls<R extends object>(
  { mount, crlSigning }: Pki,
  view: StorageView,
  response: R,
): R & { readonly afterCommit?: () => Promise<R> } {
  const ids = signedAfterCommit.get(view);
  if (!ids) return response;
  const signAll = async (signal: AbortSignal): Promise<void> => {
    for (const id of ids) await crlSigning.run(id, async () => (signal.aborted ? undefined : signAskedFor(mount, id)));
  };
  const afterCommit = async (): Promise<R> => {
    const ended = new AbortController();
    const late = sleep(mount.clock, MANAGED_CRL_WAIT_MS, ended.signal).then(() => 'its managed key is slow to respond');
    const failure = await Promise.race([signAll(ended.signal).then(() => undefined, messageOf), late]);
    ended.abort();
    return failure === undefined ? response : { ...response, warnings: [deferredText(failure)] };
  };
  return { ...response, afterCommit };
}

async function signAskedFor(mount: MountContext, id: string): Promise<void> {
  const asked = await askedFor.get(mount.view, id);
  if (!asked) return;
  const found = await lookUpIssuer(mount.view, id);
  const plan = found && (await planFor(mount.view, found, asked.what, mount.clock.nowMs()));
  if (!plan) return mount.transact((view) => askedFor.delete(view, id));
  const revoked = await revokedBy(mount.view, plan);
  if (exceededLimit(plan.config, revoked.length))
    return mount.transact(async (view) => {
      await putOff(mount, view, plan, revoked.length);
      if ((await askedFor.get(view, id))?.mark === asked.mark) askedFor.delete(view, id);
      else await signingLongLists.at(mount, view, id, mount.clock.nowMs() + LONG_PAUSE_MS);
    });
  const made = await signLists(mount, (work, ...args) => mount.offLoop(work, ...args), plan, revoked);
  const kept = async (list: StoredList) => (typeof list === 'string' ? keepInPieces(mount, id, list) : list);
  const stored = { ...made, whole: await kept(made.whole), delta: await kept(made.delta) };
  return mount.transact(async (view) => {
    // A short list may have been signed meanwhile.
    const isNext = (await lists.get(view, id))?.number === plan.before?.number;
    if (isNext) await keepSigned(mount, view, plan, stored);
    if (isNext && (await askedFor.get(view, id))?.mark === asked.mark) askedFor.delete(view, id);
    else await signingLongLists.at(mount, view, id, mount.clock.nowMs() + LONG_PAUSE_MS);
  });
}

/** The task that signs what came since the whole lists; all others are named for their issuers. */
const DELTAS = 'delta';

/** Signs lists again: a client takes none that has ended. */
export const renewingLists = defineTask('lists', {
  work: 'derived-data',
  run: async (pki: Pki, name: string): Promise<void> => {
    const { mount } = pki;
    const offLoop: OffLoop = (work, ...args) => mount.offLoop(work, ...args);
    const which = name === DELTAS ? ([undefined, 'delta'] as const) : ([name, 'whole'] as const);
    await mount.transact((view) => rebuildLists(pki, view, offLoop, mount.clock.nowMs(), ...which));
  },
});

async function scheduleDeltas(mount: MountContext, view: StorageView, config: CrlConfig, nowMs: number): Promise<void> {
  if (config.enable_delta)
    await renewingLists.at(mount, view, DELTAS, nowMs + Math.max(60_000, msOf(config.delta_rebuild_interval)));
  else await renewingLists.cancel(mount, view, DELTAS);
}
