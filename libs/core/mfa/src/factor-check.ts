import { RequestError, errorsInAList } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { decodeBase32, stepOf } from '@coffer/totp';
import type { ShownFactors } from '@coffer/core-api';
import { failureDetail } from './failure.ts';
import type { MfaFailure } from './failure.ts';
import type { Guesses } from './guesses.ts';
import type { User, Verifier } from './providers/verifier.ts';
import { isTotp, methodsOf, readKey, writeKey } from './records.ts';
import type { EnrolledKey, LoginRule, Method, MfaConfig, ProviderMethod, TotpMethod } from './records.ts';
import { labelOf, mfaFailed, mfaRequired } from './step-up.ts';

export interface FactorCheckDeps {
  readonly tx: Transaction;
  readonly guesses: Guesses;
  readonly verifier: Verifier;
  /** Asked for only where a provider needs the user's name. */
  readonly user: () => Promise<User>;
  /** Of the login; see `tenantOf`. */
  readonly tenant: string;
  /** Its own id, then those of entities that were merged into it. */
  readonly entityIds: readonly string[];
  readonly requestId: string;
  readonly shown: ShownFactors;
  /** Keys that the login was given to enrol with. */
  readonly enrolling: Readonly<Record<string, EnrolledKey>>;
}

/** One text for all that is wrong with a code: nobody learns that it was right and used. */
const WRONG: MfaFailure = { cause: 'wrong-code', reason: 'MFA credentials not supplied or incorrect' };

/**
 * Whether an entity has no other way to satisfy an enforcement than to enroll. Enrolling takes only the password, so it
 * must not replace a key that the entity has, or a provider, whose users Coffer does not know.
 */
export async function mustEnroll(
  tx: Transaction,
  methods: readonly Method[],
  entityIds: readonly string[],
): Promise<boolean> {
  if (!methods.every(isTotp)) return false;
  const keys = await Promise.all(methods.map(({ id }) => readKey(tx, id, entityIds)));
  return keys.every((key) => key === undefined);
}

/** Looks at what a client shows for one login. A code counts for all rules that take it: it is used up at the end. */
export class FactorCheck {
  readonly #deps: FactorCheckDeps;
  readonly #accepted = new Map<string, EnrolledKey>();
  readonly #entityId: string;

  constructor(deps: FactorCheckDeps) {
    this.#deps = deps;
    this.#entityId = deps.entityIds[0] ?? '';
  }

  /** @throws RequestError `permission-denied` where a rule is not satisfied; nothing is used then. MustWait */
  async pass(config: MfaConfig, rules: readonly LoginRule[]): Promise<void> {
    for (const rule of rules) await this.#satisfy(config, rule);
    this.#consume();
  }

  /** As `pass`, for step-up MFA: every method must pass. */
  async passAll(methods: readonly Method[]): Promise<void> {
    if (methods.some((method) => this.#codesOf(method) === undefined)) throw mfaRequired(methods);
    // Passcodes first: a request with a wrong one sends no push notification.
    for (const method of methods.toSorted((a, b) => Number(isTotp(b)) - Number(isTotp(a)))) {
      const failure = await (isTotp(method) ? this.#check(method, false) : this.#ask(method));
      if (failure)
        throw mfaFailed({ ...failure, methodId: method.id, reason: `${labelOf(method)}: ${failure.reason}` });
    }
    this.#consume();
  }

  #consume(): void {
    const { tx, guesses } = this.#deps;
    for (const [methodId, key] of this.#accepted) {
      writeKey(tx, methodId, this.#entityId, key);
      guesses.forget(this.#deps.tenant, `${methodId}/${this.#entityId}`);
    }
  }

  async #satisfy(config: MfaConfig, rule: LoginRule): Promise<void> {
    const { tx, entityIds } = this.#deps;
    const methods = methodsOf(config, rule);
    const shown = methods.filter((method) => this.#codesOf(method) !== undefined);
    if (shown.length === 0) {
      const missing = methods.map(
        ({ id, name }) => `failed to find MFA credentials associated with an MFA method ID ${id}, method name ${name}`,
      );
      throw refused(rule, `failed to sanitize MFA creds, ${errorsInAList(missing)}`);
    }
    const mayEnrol = await mustEnroll(tx, methods, entityIds);
    const failures: MfaFailure[] = [];
    for (const method of shown) {
      const failure = isTotp(method)
        ? await this.#check(method, mayEnrol && method.selfEnrolment)
        : await this.#ask(method);
      if (!failure) return;
      failures.push({ ...failure, methodId: method.id });
    }
    const reasons = failures.map(({ reason }) => reason);
    reasons.push(`login MFA validation failed for methodID: [${rule.methodIds.join(' ')}]`);
    // Vault adds this to a login that carries its code in a header.
    if (this.#deps.shown.waitingId === undefined) reasons.push('permission denied');
    throw refused(rule, errorsInAList(reasons), failures[0]);
  }

  /** Clients of Vault put the path of a method's namespace before its name. */
  #codesOf({ id, name, namespacePath = '' }: Method): readonly string[] | undefined {
    const { codes } = this.#deps.shown;
    return codes.get(id) ?? (name === '' ? undefined : (codes.get(namespacePath + name) ?? codes.get(name)));
  }

  async #ask(method: ProviderMethod): Promise<MfaFailure | undefined> {
    const { verifier, shown, user } = this.#deps;
    const sent = (this.#codesOf(method) ?? []).filter((text) => text !== '');
    const passcode = sent.length === 0 ? '' : onlyCode(sent);
    if (passcode === undefined || passcode.includes('=') || (sent.length > 0 && passcode === ''))
      return {
        cause: 'wrong-code',
        reason: 'failed to parse MFA factor: expected one passcode, or none for a push notification',
      };
    return verifier.check(shown, method, await user(), passcode);
  }

  async #check(method: TotpMethod, mayEnrol: boolean): Promise<MfaFailure | undefined> {
    const { tx, entityIds, enrolling } = this.#deps;
    const key = (await readKey(tx, method.id, entityIds)) ?? (mayEnrol ? enrolling[method.id] : undefined);
    if (key) return this.#look(method, key);
    const reason = `MFA secret for method ID "${method.id}" not present in entity "${this.#entityId}"`;
    return { cause: 'not-enrolled', reason };
  }

  /** Counts the code and looks at it, in one turn. */
  #look(method: TotpMethod, key: EnrolledKey): MfaFailure | undefined {
    const { guesses, tenant, requestId, shown } = this.#deps;
    const code = onlyCode(this.#codesOf(method) ?? []);
    if (code?.length !== key.digits || !/^\d+$/.test(code)) return WRONG;
    const step = stepOf(code, decodeBase32(key.key) ?? new Uint8Array(), key, shown.sentMs, key.skewSteps);
    // Used, or older than one that was: no guess.
    if (step !== undefined && step <= key.lastStep) return WRONG;
    const max = method.attemptsMax;
    const waitSeconds = guesses.count(tenant, `${method.id}/${this.#entityId}`, requestId, max, key.periodSeconds);
    if (waitSeconds > 0) {
      const reason = `maximum TOTP validation attempts ${String(max + 1)} exceeded the allowed attempts ${String(max)}. Please try again in ${String(waitSeconds)} seconds`;
      return { cause: 'rate-limited', reason, waitSeconds };
    }
    if (step === undefined) return WRONG;
    this.#accepted.set(method.id, { ...key, lastStep: step });
    return undefined;
  }
}

/** Clients write `123456` or `passcode=123456`, once. */
function onlyCode(sent: readonly string[]): string | undefined {
  const [code, ...more] = sent.filter((text) => text !== '');
  return more.length > 0 ? undefined : code?.replace(/^passcode=/, '');
}

function refused({ name }: LoginRule, reason: string, failure?: MfaFailure): RequestError {
  const detail = failure && failureDetail(failure);
  return new RequestError('permission-denied', `failed to satisfy enforcement ${name}. error: ${reason}`, { detail });
}
