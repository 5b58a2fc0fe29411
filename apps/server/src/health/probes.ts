import type { HealthCheckService, HealthIndicatorFunction, HealthIndicatorService } from '@nestjs/terminus';
import type { MaybePromise } from '@coffer/kernel';
import type { HaState } from '@coffer/storage';

/** What the probes look at; nothing of it is secret. */
export interface ProbedNode {
  sealStatus(): MaybePromise<{ readonly initialized: boolean; readonly sealed: boolean }>;
  ha(): HaState;
  /** Whether it was told to end. */
  ending(): boolean;
  /** Whether it was unsealed, and does not serve yet. */
  starting(): boolean;
  /** What is wrong with the disk of this node, if it has one: a restart may help. */
  diskFault(): string | undefined;
  /** Why it refuses requests for want of an audit device, if it does. */
  auditFault(): string | undefined;
  /** What keeps this node from serving, whatever its storage; see `NodeOperations.storageTrouble`. */
  storageTrouble(): { readonly text: string; readonly serves?: boolean } | undefined;
}

/**
 * Probes for orchestrators and load balancers, in the form of `@nestjs/terminus`. `live`: the process answers and its
 * storage works; restarting helps where it does not. `ready`: it can serve clients, itself or by the active node.
 */
export class Probes {
  readonly #checks: HealthCheckService;
  readonly #indicators: HealthIndicatorService;
  readonly #node: ProbedNode;

  constructor(checks: HealthCheckService, indicators: HealthIndicatorService, node: ProbedNode) {
    this.#checks = checks;
    this.#indicators = indicators;
    this.#node = node;
  }

  /** @throws ServiceUnavailableException, with the result */
  live(): ReturnType<HealthCheckService['check']> {
    return this.#checks.check([this.#disk()]);
  }

  /** @throws ServiceUnavailableException, with the result */
  ready(): ReturnType<HealthCheckService['check']> {
    return this.#checks.check([this.#storage(), this.#seal(), this.#leader(), this.#audit()]);
  }

  #audit(): HealthIndicatorFunction {
    return () => {
      const session = this.#indicators.check('audit');
      const reason = this.#node.auditFault();
      return reason === undefined ? session.up() : session.down({ reason });
    };
  }

  /** A restart brings no database back, and would leave the node sealed: what else is wrong is only told. */
  #disk(): HealthIndicatorFunction {
    return () => {
      const session = this.#indicators.check('storage');
      const reason = this.#node.diskFault();
      const trouble = this.#node.storageTrouble();
      return reason === undefined ? session.up(trouble && { trouble: trouble.text }) : session.down({ reason });
    };
  }

  #storage(): HealthIndicatorFunction {
    return () => {
      const session = this.#indicators.check('storage');
      const trouble = this.#node.storageTrouble();
      const reason = this.#node.diskFault() ?? (trouble?.serves === true ? undefined : trouble?.text);
      return reason === undefined ? session.up(trouble && { trouble: trouble.text }) : session.down({ reason });
    };
  }

  #seal(): HealthIndicatorFunction {
    return async () => {
      const session = this.#indicators.check('seal');
      const { initialized, sealed } = await this.#node.sealStatus();
      if (!initialized) return session.down({ reason: 'not initialized' });
      if (sealed) return session.down({ reason: 'sealed' });
      return this.#node.starting() ? session.down({ reason: 'starting up' }) : session.up();
    };
  }

  #leader(): HealthIndicatorFunction {
    return () => {
      const session = this.#indicators.check('leader');
      if (this.#node.ending()) return session.down({ reason: 'the node is shutting down' });
      const state = this.#node.ha();
      if (state.role === 'active') return session.up({ role: state.role });
      return state.leader ? session.up({ role: state.role }) : session.down({ reason: 'no active node is known' });
    };
  }
}
