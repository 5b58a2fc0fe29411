import { MustWait, coreContext } from '@coffer/core-authorizer';
import { tenantOf, idIn, namespaceIdOf } from '@coffer/core-records';
import type { MaybePromise, Random } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { EntityView, NamespaceRef, RequestContext, TokenAuth } from '@coffer/sdk';
import type {
  EntityIds,
  Identity,
  Mounts,
  NamespaceTree,
  OfferedMethod,
  ProvenLogin,
  Router,
  SecondFactor,
  SecondFactorDemand,
  ShownFactors,
  StepUpMfa,
  StepUpRequest,
  TokenStore,
} from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import { OTPAUTH_TYPE } from '@coffer/totp';
import { newKey } from './enrolment.ts';
import { FactorCheck, mustEnroll } from './factor-check.ts';
import type { FactorCheckDeps } from './factor-check.ts';
import { pendingLoginError } from './failure.ts';
import { Guesses } from './guesses.ts';
import { configInForce, parentOf } from './in-force.ts';
import { loginNow } from './login-now.ts';
import { authorizeMerge } from './own-factor.ts';
import { providerOf } from './providers/providers.ts';
import { Verifier } from './providers/verifier.ts';
import type { User } from './providers/verifier.ts';
import { deleteKey, folderOf, isTotp, methodsOf, readKey, writeKey } from './records.ts';
import type { EnrolledKey, LoginRule, Method, MfaConfig, TotpMethod } from './records.ts';
import { labelOf, mfaFailed, nearestMethod, requiredMethods } from './step-up.ts';
import { Sweeper } from './sweeper.ts';
import type { SweeperDeps } from './sweeper.ts';
import { addWaiting, endWaiting, findWaiting, putWaiting } from './waiting-logins.ts';
import type { WaitingLogin } from './waiting-logins.ts';

export interface MfaServiceDeps extends SweeperDeps {
  readonly identity: () => Pick<Identity, 'entity' | 'entityIn' | 'hasGroup' | 'idsOf'>;
  readonly tokens: () => Pick<TokenStore, 'login'>;
  readonly router: () => Pick<Router, 'byAccessor'>;
  readonly mounts: () => Pick<Mounts, 'list' | 'stillServes'>;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'resolve'>;
  readonly random: Random;
}

/** Told to who shows a code where none is needed. */
const IN_VAIN = 'Found MFA header but failed to find MFA Enforcement Config';

const ALREADY_ENROLLED = 'the user is already enrolled in MFA and must use the existing method';
const USE_PROVIDER =
  'cannot enroll at login, because the enforcement also accepts Duo, Okta or PingID: log in with that method, ' +
  'and then write identity/mfa/method/totp/generate';

/** Second factors of logins and of single requests: which are needed, and whether they were shown. */
export class MfaService implements SecondFactor, StepUpMfa {
  readonly #deps: MfaServiceDeps;
  readonly #guesses: Guesses;
  readonly #sweeper: Sweeper;
  readonly #verifier: Verifier;
  readonly #unsubscribe: () => void;

  constructor(deps: MfaServiceDeps) {
    this.#deps = deps;
    this.#guesses = new Guesses(deps.clock);
    this.#verifier = new Verifier(deps.clock, deps.log);
    this.#sweeper = new Sweeper(deps);
    this.#unsubscribe = deps.backend.subscribe((batch) => this.#sweeper.applied(batch));
  }

  activate(): void {
    this.#sweeper.start();
  }

  deactivate(): void {
    this.#sweeper.stop();
  }

  close(): void {
    this.#unsubscribe();
    this.#verifier.close();
  }

  /** The methods and rules that hold in a namespace: its own, and those of all above it. */
  inForce(tx: Pick<Transaction, 'getParsed'>, namespace: NamespaceRef): MaybePromise<MfaConfig> {
    return configInForce(tx, this.#deps.namespaces(), namespace);
  }

  async judge(
    tx: Transaction,
    proven: ProvenLogin,
    warn: (text: string) => void,
  ): Promise<SecondFactorDemand | undefined> {
    const config = await this.inForce(tx, proven.mount.namespace);
    if (config.rules.length > 0) return this.#judge(tx, config, proven, warn);
    if (proven.from.shown) warn(IN_VAIN);
    return undefined;
  }

  async enforcedGroupIds(namespace: NamespaceRef): Promise<readonly string[]> {
    const { rules } = await this.#deps.transactor.run(async (tx) => this.inForce(tx, namespace));
    return rules.flatMap(({ groupIds }) => groupIds);
  }

  async #judge(
    tx: Transaction,
    config: MfaConfig,
    proven: ProvenLogin,
    warn: (text: string) => void,
  ): Promise<SecondFactorDemand | undefined> {
    const ids = await this.#deps.identity().idsOf(tx, proven.entityId);
    const rules = this.#rulesFor(config, proven, ids);
    if (rules.length === 0) {
      if (proven.from.shown) warn(IN_VAIN);
      return undefined;
    }
    // There is nobody whose second factor it could be.
    if (ids.own.length === 0) throw new RequestError('permission-denied');
    const { shown, requestId } = proven.from;
    if (!shown) return this.#demand(tx, config, rules, proven, ids);
    const nowMs = this.#deps.clock.nowMs();
    const waiting = shown.waitingId === undefined ? undefined : await findWaiting(tx, shown.waitingId, nowMs);
    const enrolling = waiting?.enrolling ?? {};
    await this.#factorCheck(tx, proven.mount.namespace, ids, { requestId, shown, enrolling }).pass(config, rules);
    return undefined;
  }

  async stepUp(shown: StepUpRequest): Promise<void> {
    const { entityId, namespace, required, requestId } = shown;
    const attempt = async (tx: Transaction): Promise<void> => {
      const ids = await this.#deps.identity().idsOf(tx, entityId);
      if (ids.own.length === 0)
        throw mfaFailed({ cause: 'other', reason: 'the token has no entity: log in with an auth method' });
      const methods = await requiredMethods(tx, this.#deps.namespaces(), required, namespace);
      if (typeof methods === 'string') throw mfaFailed({ cause: 'other', reason: methods });
      await this.#factorCheck(tx, namespace, ids, { requestId, shown, enrolling: {} }).passAll(methods);
    };
    for (;;) {
      try {
        return await this.#deps.transactor.run(attempt);
      } catch (error) {
        if (!(error instanceof MustWait)) throw error;
        await error.wait();
      }
    }
  }

  obstacleTo({ entityId, namespace, required }: Parameters<StepUpMfa['obstacleTo']>[0]): Promise<string | undefined> {
    return this.#deps.transactor.run(async (tx) => {
      const { own } = await this.#deps.identity().idsOf(tx, entityId);
      if (own.length === 0) return 'MFA requires a token with an entity';
      const methods = await requiredMethods(tx, this.#deps.namespaces(), required, namespace);
      if (typeof methods === 'string') return methods;
      for (const method of methods.filter(isTotp))
        if (!(await readKey(tx, method.id, own)))
          return `the entity is not enrolled in the MFA method ${labelOf(method)}`;
      return undefined;
    });
  }

  async hasMethod(namespace: NamespaceRef, name: string): Promise<boolean> {
    return nearestMethod(await this.inForce(this.#deps.backend, namespace), name) !== undefined;
  }

  authorizeMerge(context: RequestContext, entityIds: readonly string[]): Promise<void> {
    return authorizeMerge(this, entityIds, context);
  }

  /** After merges. */
  async currentEntityId(entityId: string): Promise<string> {
    return (await this.#deps.identity().entity(entityId))?.id ?? entityId;
  }

  #factorCheck(
    tx: Transaction,
    namespace: NamespaceRef,
    { own }: EntityIds,
    sent: Pick<FactorCheckDeps, 'requestId' | 'shown' | 'enrolling'>,
  ): FactorCheck {
    return new FactorCheck({
      ...sent,
      tx,
      guesses: this.#guesses,
      verifier: this.#verifier,
      user: () => this.#user(tx, own[0] ?? ''),
      tenant: tenantOf(namespace),
      entityIds: own,
    });
  }

  async #user(tx: Transaction, entityId: string): Promise<User> {
    const identity = this.#deps.identity();
    const entity = await identity.entityIn(tx, entityId);
    if (!entity) throw new RequestError('permission-denied');
    return { entity, isNew: (await identity.entity(entityId)) === undefined };
  }

  #rulesFor({ rules }: MfaConfig, { mount }: ProvenLogin, ids: EntityIds): readonly LoginRule[] {
    const type = this.#deps.router().byAccessor(mount.accessor)?.entry.type ?? '';
    return rules.filter(
      ({ accessors, mountTypes, entityIds, groupIds }) =>
        accessors.includes(mount.accessor) ||
        mountTypes.includes(type) ||
        entityIds.some((id) => ids.own.includes(id)) ||
        groupIds.some((id) => ids.groups.includes(id)),
    );
  }

  async #demand(
    tx: Transaction,
    config: MfaConfig,
    rules: readonly LoginRule[],
    proven: ProvenLogin,
    ids: EntityIds,
  ): Promise<SecondFactorDemand> {
    const offered = await Promise.all(
      rules.map(async (rule) => {
        const methods = methodsOf(config, rule);
        const mayEnrol = await mustEnroll(tx, methods, ids.own);
        return { name: rule.name, any: methods.map((method) => offer(method, mayEnrol)) };
      }),
    );
    const waiting = await addWaiting(tx, proven, this.#deps.random, this.#deps.clock.nowMs());
    return { rules: offered, requestId: waiting.id };
  }

  /**
   * Gives a waiting login its token for the codes that it had to show.
   *
   * @param context of the request that shows them
   * @throws RequestError `bad-request` where no such login waits, or it is good no longer; `permission-denied` for
   *   wrong codes; it waits on
   */
  async finish(
    context: RequestContext,
    shown: ShownFactors & { readonly waitingId: string },
  ): Promise<{ readonly auth: TokenAuth; readonly warnings: readonly string[] }> {
    const { transaction: tx } = coreContext(context);
    const { namespace, id: requestId } = context.request;
    const waiting = await this.#waiting(tx, namespace, shown.waitingId);
    const { login, mount, from } = waiting.proven;
    const live = this.#deps.router().byAccessor(mount.accessor);
    // The method's removal revokes its tokens, and would pass by one that is made later.
    if (!live || !(await this.#deps.mounts().stillServes(tx, live.entry)))
      throw new RequestError('no-route', 'the auth method is no longer mounted');
    // The token would be issued under the former path, whose tokens have ended.
    if (live.entry.path !== mount.path || live.entry.namespace.id !== mount.namespace.id)
      throw pendingLoginError('login-changed', 'the auth method has moved: log in again');
    const now = await loginNow(live, login, context);
    const { auth, warnings } = await this.#deps.tokens().login(tx, now, mount, { ...from, requestId, shown });
    if (!auth) throw new RequestError('internal', 'a login that showed its second factor was asked for it again');
    await endWaiting(tx, waiting);
    return { auth, warnings };
  }

  /** @throws RequestError `bad-request` where no such login waits */
  async #waiting(tx: Transaction, namespace: NamespaceRef, id: string): Promise<WaitingLogin> {
    const waiting = await findWaiting(tx, id, this.#deps.clock.nowMs());
    if (waiting?.proven.mount.namespace.id !== namespace.id)
      throw pendingLoginError('login-expired', 'invalid request ID');
    return waiting;
  }

  /**
   * A key for a user who has none yet and is logging in. It counts once a code of it was right: giving up changes
   * nothing.
   *
   * @throws RequestError `bad-request` where no such login waits, or it may not enrol by this method
   */
  async enrolWhileWaiting(
    tx: Transaction,
    namespace: NamespaceRef,
    waitingId: string,
    methodId: string,
  ): Promise<{ readonly method: TotpMethod; readonly key: EnrolledKey; readonly entity: EntityView }> {
    const waiting = await this.#waiting(tx, namespace, waitingId);
    const { entityId } = waiting.proven;
    const config = await this.inForce(tx, namespace);
    const method = config.methods.find(({ id }) => id === methodId);
    const ids = await this.#deps.identity().idsOf(tx, entityId);
    const rules = this.#rulesFor(config, waiting.proven, ids).filter(({ methodIds }) => methodIds.includes(methodId));
    if (!method?.selfEnrolment || rules.length === 0)
      throw badRequest(`cannot enroll in MFA method "${methodId}": self-enrollment is not enabled for it`);
    const choices = rules.map((rule) => methodsOf(config, rule));
    const needed = await Promise.all(choices.map((methods) => mustEnroll(tx, methods, ids.own)));
    if (!needed.includes(true)) throw badRequest(choices.flat().every(isTotp) ? ALREADY_ENROLLED : USE_PROVIDER);
    const entity = await this.#entity(entityId, namespace.id);
    const given = Object.hasOwn(waiting.enrolling, methodId) ? waiting.enrolling[methodId] : undefined;
    const key = given ?? newKey(method, this.#deps.random);
    if (!given) await putWaiting(tx, { ...waiting, enrolling: { ...waiting.enrolling, [methodId]: key } });
    return { method, key, entity };
  }

  /**
   * Gives an entity of the namespace a key.
   *
   * @returns undefined where it has one already, which stays
   * @throws RequestError `bad-request` where there is no such entity
   */
  async enrol(
    tx: Transaction,
    namespace: NamespaceRef,
    method: TotpMethod,
    entityId: string,
    key = newKey(method, this.#deps.random),
  ): Promise<{ readonly key: EnrolledKey; readonly entity: EntityView } | undefined> {
    const entity = await this.#entity(entityId, namespace.id);
    const { own } = await this.#deps.identity().idsOf(tx, entityId);
    if (await readKey(tx, method.id, own)) return undefined;
    writeKey(tx, method.id, own[0] ?? entityId, key);
    return { key, entity };
  }

  /** Returns undefined for an entity that does not exist, or is in another namespace. */
  async findEntity(entityId: string, namespaceId: string): Promise<EntityView | undefined> {
    return namespaceIdOf(entityId) === namespaceId ? this.#deps.identity().entity(entityId) : undefined;
  }

  /** @throws RequestError `bad-request` for one that is not there, or in another namespace */
  async #entity(entityId: string, namespaceId: string): Promise<EntityView> {
    const entity = await this.findEntity(entityId, namespaceId);
    if (!entity) throw badRequest('invalid entity ID');
    return entity;
  }

  /** Takes the key of an entity away. @throws RequestError `bad-request` where there is no such entity */
  async dismiss(tx: Transaction, namespace: NamespaceRef, method: TotpMethod, entityId: string): Promise<void> {
    await this.#entity(entityId, namespace.id);
    const { own } = await this.#deps.identity().idsOf(tx, entityId);
    for (const id of own) deleteKey(tx, method.id, id);
  }

  /** @throws RequestError `bad-request` for a rule about a mount, type, group or entity that is not there */
  async refuseUnknownSubjects(tx: Transaction, namespace: NamespaceRef, rule: LoginRule): Promise<void> {
    const mounts = this.#deps.mounts().list('auth', namespace);
    if (!rule.accessors.every((accessor) => this.hasAuthMount(namespace, accessor)))
      throw badRequest('one of the auth method accessors provided is invalid');
    if (!rule.mountTypes.every((wanted) => mounts.some(({ type }) => type === wanted)))
      throw badRequest('one of the auth method types provided is invalid');
    const isOther = (id: string): boolean => namespaceIdOf(id) !== namespace.id;
    const groups = await Promise.all(rule.groupIds.map((id) => this.#deps.identity().hasGroup(tx, id)));
    if (groups.includes(false) || rule.groupIds.some(isOther))
      throw badRequest("one of the provided group ids doesn't exist");
    const entities = await Promise.all(rule.entityIds.map((id) => this.#deps.identity().entity(id)));
    if (entities.includes(undefined) || rule.entityIds.some(isOther))
      throw badRequest("one of the provided entity ids doesn't exist");
  }

  hasAuthMount(namespace: NamespaceRef, wanted: string): boolean {
    const mounts = this.#deps.mounts().list('auth', namespace);
    return mounts.some(({ accessor }) => accessor === wanted);
  }

  async enrolledMethods(tx: Transaction, namespace: NamespaceRef, ids: readonly string[]): Promise<readonly string[]> {
    const { methods } = await this.inForce(tx, namespace);
    const keys = await Promise.all(methods.map(({ id }) => readKey(tx, id, ids)));
    return methods.filter((_, at) => keys[at] !== undefined).map(({ id }) => id);
  }

  async forget(tx: Transaction, namespaceId: string, ids: readonly string[]): Promise<void> {
    const namespace = await this.#deps.namespaces().byId(namespaceId);
    // Its keys went with it.
    if (!namespace) return;
    const { methods } = await this.inForce(tx, namespace);
    for (const method of methods) for (const id of ids) deleteKey(tx, method.id, id);
  }

  /** Removes the keys that the entities of a namespace, which is gone, had of methods above it. */
  async forgetNamespace(tx: Transaction, namespace: NamespaceRef): Promise<void> {
    const { methods } = await this.inForce(tx, await parentOf(this.#deps.namespaces(), namespace));
    for (const { id } of methods) this.#sweeper.forgetFolder(tx, folderOf(id, namespace.id));
  }

  /** Has the keys of a method that is gone removed, soon after the transaction. */
  forgetKeys(tx: Transaction, methodId: string): void {
    this.#sweeper.forgetFolder(tx, methodId);
  }

  newId(namespace: NamespaceRef): string {
    return idIn(namespace.id, this.#deps.random.uuid());
  }
}

function offer(method: Method, mayEnrol: boolean): OfferedMethod {
  const { id, name } = method;
  return isTotp(method)
    ? { id, name, type: OTPAUTH_TYPE, usesPasscode: true, mayEnrol: method.selfEnrolment && mayEnrol }
    : { id, name, type: method.type, usesPasscode: providerOf(method).usesPasscode(method.settings), mayEnrol: false };
}
