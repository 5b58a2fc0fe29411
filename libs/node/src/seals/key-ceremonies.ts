import type { Clock, Random } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { SealManager } from '@coffer/barrier';
import { GenerateRoot, Rekey } from '@coffer/core-system';
import type { KeyAttempts, RekeyTarget } from '@coffer/core-system';
import type { NodeServices } from '../services.ts';

/** Attempts to change the unseal key or to make a root token: the active node's alone, they end with its leadership. */
export class KeyCeremonies implements KeyAttempts {
  readonly #seal: SealManager;
  readonly #random: Random;
  readonly #clock: Clock;
  readonly #services: () => NodeServices;
  #rekey: Rekey | undefined;
  #recoveryRekey: Rekey | undefined;
  #generateRoot: GenerateRoot | undefined;

  /** @param services throws while sealed */
  constructor(
    seal: SealManager,
    { random, clock }: { readonly random: Random; readonly clock: Clock },
    services: () => NodeServices,
  ) {
    this.#seal = seal;
    this.#random = random;
    this.#clock = clock;
    this.#services = services;
  }

  rekey(): Rekey {
    return (this.#rekey ??= this.#rekeyOf('barrier', (wanted) => this.#seal.changes.prepareReshare(wanted)));
  }

  async recoveryRekey(): Promise<Rekey> {
    const { recoverySeal } = await this.#seal.status();
    if (!recoverySeal) throw badRequest('recovery keys not supported');
    return (this.#recoveryRekey ??= this.#rekeyOf('recovery', (wanted) => this.#seal.changes.prepareRecovery(wanted)));
  }

  #rekeyOf(kind: RekeyTarget['kind'], prepare: RekeyTarget['prepare']): Rekey {
    const seal = this.#seal;
    const isUnheld = async (): Promise<boolean> => kind === 'recovery' && seal.changes.lacksRecoveryKey();
    const target = { kind, prepare, isUnheld, status: () => seal.status(), verifyKey: seal.verifyKey.bind(seal) };
    return new Rekey(target, this.#random, this.#clock);
  }

  generateRoot(): GenerateRoot {
    return (this.#generateRoot ??= new GenerateRoot({
      seal: this.#seal,
      random: this.#random,
      clock: this.#clock,
      createRootToken: async (id) => {
        const { transactor, tokens } = this.#services();
        await transactor.run((tx) => tokens.createRoot(tx, id));
      },
    }));
  }

  drop(): void {
    this.#rekey = undefined;
    this.#recoveryRekey = undefined;
    this.#generateRoot = undefined;
  }
}
