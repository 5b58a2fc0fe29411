import { clientNetwork } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { Allowance } from './allowance.ts';
import type { AllowanceTerms } from './allowance.ts';
import { AcmeProblem } from './problem.ts';

/** What strangers may store here. Behind a balancer that tells no addresses, all of them are one client. */
const TERMS = {
  /** Of one network: some 8,600 a day. */
  accounts: { atOnce: 200, everyMs: 10_000 },
  /** In orders of one account: some 86,000 a day. */
  names: { atOnce: 2000, everyMs: 1000 },
  /** In orders of one network, whatever accounts it has. */
  namesOfNetwork: { atOnce: 10_000, everyMs: 200 },
} as const satisfies Record<string, AllowanceTerms>;

/** Counts, on the active node, what each client has had stored of late. */
export class AcmeLimits {
  readonly #accounts: Allowance;
  readonly #names: Allowance;
  readonly #namesOfNetwork: Allowance;

  constructor(clock: Clock) {
    this.#accounts = new Allowance(clock, TERMS.accounts);
    this.#names = new Allowance(clock, TERMS.names);
    this.#namesOfNetwork = new Allowance(clock, TERMS.namesOfNetwork);
  }

  /** @throws AcmeProblem `rateLimited` */
  countAccount(address: string): void {
    refuseWhile(this.#accounts.take(clientNetwork(address)), 'too many new accounts from this IP address');
  }

  /** @throws AcmeProblem `rateLimited` */
  countOrder(address: string, accountId: string, names: number): void {
    refuseWhile(this.#names.take(accountId, names), 'too many identifiers in new orders from this account');
    refuseWhile(
      this.#namesOfNetwork.take(clientNetwork(address), names),
      'too many identifiers in orders from this IP address',
    );
  }
}

function refuseWhile(retryAfterSeconds: number, what: string): void {
  if (retryAfterSeconds > 0)
    throw new AcmeProblem('rateLimited', `${what}: try again in ${String(retryAfterSeconds)} s`, { retryAfterSeconds });
}
